//! The ways in which clouds bind a service account to one of their identities.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cloud {
    Aws,
    Azure,
    Google,
}

/// The annotations of a service account that name an identity.
pub(crate) const IDENTITY_ANNOTATIONS: [&str; 3] = [
    Cloud::Aws.annotation(),
    Cloud::Azure.annotation(),
    Cloud::Google.annotation(),
];

impl Cloud {
    pub(crate) const fn annotation(self) -> &'static str {
        match self {
            Self::Aws => "eks.amazonaws.com/role-arn",
            Self::Azure => "azure.workload.identity/client-id",
            Self::Google => "iam.gke.io/gcp-service-account",
        }
    }

    /// Returns the label that must be `true` on a pod that is to get the identity.
    pub(crate) fn pod_label(self) -> Option<&'static str> {
        (self == Self::Azure).then_some("azure.workload.identity/use")
    }

    /// Returns the volumes of which a webhook adds one to a pod with an identity. Google has none.
    pub(crate) fn token_volumes(self) -> &'static [&'static str] {
        match self {
            Self::Aws => &["aws-iam-token", "eks-pod-identity-token"],
            Self::Azure => &["azure-identity-token"],
            Self::Google => &[],
        }
    }

    /// Returns the variables with which a container brings credentials of its own.
    pub(crate) fn credential_variables(self) -> &'static [&'static str] {
        match self {
            Self::Aws => &[
                "AWS_ACCESS_KEY_ID",
                "AWS_SHARED_CREDENTIALS_FILE",
                "AWS_WEB_IDENTITY_TOKEN_FILE",
            ],
            Self::Azure => &[
                "AZURE_CLIENT_SECRET",
                "AZURE_CLIENT_CERTIFICATE_PATH",
                "AZURE_FEDERATED_TOKEN_FILE",
            ],
            Self::Google => &["GOOGLE_APPLICATION_CREDENTIALS"],
        }
    }
}
