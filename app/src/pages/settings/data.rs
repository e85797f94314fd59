//! The data of the settings. A section and its status share one request.

use crate::{
    base::access::{has_role, has_role_anywhere},
    components::{
        data::resource::{ApiResource, use_api},
        installation::channels::CHANNELS_PATH,
    },
};
use leptos::prelude::*;
use opsdeck_api::{
    List, Role, Single,
    access::AccessSettings,
    controller::ControllerReport,
    diagnosis::DiagnosisStatus,
    explanation::ModelSettings,
    fix::FixSettings,
    key::{KEYS_PATH, KeyList},
    log_rule::{LOG_RULES_PATH, LogRule},
    notification::NotificationSettings,
    on_call::OnCall,
    policy::{APPROVAL_POLICIES, PolicyItem},
    retention::RetentionSettings,
    warning::Warning,
};

#[derive(Clone, Copy)]
pub(super) struct Data {
    /// None unless the user is an admin of the whole cluster.
    pub(super) access: Option<ApiResource<Single<AccessSettings>>>,
    pub(super) calendars: ApiResource<List<OnCall>>,
    pub(super) channels: ApiResource<Single<NotificationSettings>>,
    pub(super) controllers: ApiResource<Single<ControllerReport>>,
    pub(super) diagnosis: ApiResource<Single<DiagnosisStatus>>,
    pub(super) fixes: ApiResource<Single<FixSettings>>,
    /// None unless the user is an admin.
    pub(super) keys: Option<ApiResource<KeyList>>,
    pub(super) log_rules: ApiResource<List<LogRule>>,
    pub(super) model: ApiResource<Single<ModelSettings>>,
    pub(super) policies: ApiResource<List<PolicyItem>>,
    pub(super) retention: ApiResource<Single<RetentionSettings>>,
    pub(super) warnings: ApiResource<List<Warning>>,
}

impl Data {
    pub(super) fn provide() -> Self {
        let data = Self {
            access: has_role(Role::Admin, "").then(|| use_api(|| "/access".into())),
            calendars: use_api(|| "/oncall".into()),
            channels: use_api(|| CHANNELS_PATH.into()),
            controllers: use_api(|| "/controllers".into()),
            diagnosis: use_api(|| "/diagnosis".into()),
            fixes: use_api(|| "/fix-settings".into()),
            keys: has_role_anywhere(Role::Admin).then(|| use_api(|| KEYS_PATH.into())),
            log_rules: use_api(|| LOG_RULES_PATH.into()),
            model: use_api(|| "/model".into()),
            policies: use_api(|| format!("{}?pageSize=20", APPROVAL_POLICIES.list)),
            retention: use_api(|| "/retention".into()),
            warnings: use_api(|| "/warnings".into()),
        };
        provide_context(data);
        data
    }

    pub(super) fn current() -> Self {
        expect_context()
    }
}
