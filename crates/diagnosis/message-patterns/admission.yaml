# Errors of the API server about a pod that it does not create.

- id: pod-security
  any:
    - "violates PodSecurity"
    - "security context constraint*"
    - "PodSecurityPolicy"
    - "pod security policy"
  matchCase: true
  cause: PodSecurityViolation
  matches:
    - 'pods "web-1" is forbidden: violates PodSecurity "restricted:latest": runAsNonRoot != true'
    - 'pods "web-" is forbidden: unable to validate against any security context constraint'
    - 'pods "web-" is forbidden: PodSecurityPolicy: unable to admit pod'
    - 'pods "web-" is forbidden: unable to validate against any pod security policy'

- id: missing-account
  any: ["error looking up service account"]
  matchCase: true
  cause: ServiceAccountMissing
  matches:
    - 'pods "web-" is forbidden: error looking up service account shop/web: serviceaccount "web" not found'

- id: unavailable-webhook
  any: ["failed calling "]
  matchCase: true
  cause: AdmissionWebhookUnavailable
  matches:
    - 'Internal error occurred: failed calling webhook "validate.example.com": EOF'

- id: limit-range
  any: [" usage per ", "limit to request ratio per "]
  matchCase: true
  cause: LimitRangeViolation
  matches:
    - 'pods "web-1" is forbidden: maximum cpu usage per Container is 1, but limit is 2'
    - 'pods "web-1" is forbidden: memory max limit to request ratio per Container is 2, but provided ratio is 4'

- id: denied
  any: ["denied the request", "is forbidden", "is invalid"]
  matchCase: true
  cause: AdmissionDenied
  matches:
    - 'admission webhook "validate.example.com" denied the request: the label team is required'
    - 'pods "web-" is forbidden: no PriorityClass with name high was found'
    - 'Pod "web-1" is invalid: spec.containers[0].image: Required value'
