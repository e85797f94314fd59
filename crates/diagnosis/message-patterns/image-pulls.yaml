# Pull errors of containerd, CRI-O and Docker. The classes are those of `PullError`. One message can
# hold the errors of several mirrors or credentials, so the order matters.

- id: invalid-name
  any: ["invalid reference format", "couldn't parse image"]
  class: InvalidName
  matches:
    - "couldn't parse image name \"Shop:1\": invalid reference format: repository name must be lowercase"

- id: short-name
  any: ["short-name*", "short name mode"]
  class: ShortName
  matches:
    - "short-name resolution enforced but cannot prompt without a TTY"
    - "short name mode is enforcing, but image name nginx returns ambiguous list"

- id: policy-never
  any: ["pull policy of never"]
  class: PolicyNever
  matches:
    - 'Container image "shop:1" is not present with pull policy of Never'

- id: no-space
  any: ["no space left on device", "disk quota exceeded"]
  class: NoSpace
  matches:
    - "failed to extract layer: write /var/lib/containerd/tmp: no space left on device"
    - "failed to register layer: disk quota exceeded"

- id: kubelet-rate-limit
  any: ["pull qps exceeded"]
  class: KubeletRateLimit
  matches:
    - "pull QPS exceeded"

- id: rate-limit
  any: ["toomanyrequests", "too many requests", "rate limit*", "rate exceeded"]
  class: RateLimit
  matches:
    - "429 Too Many Requests - Server message: toomanyrequests: You have reached your pull rate limit"
    - "error pulling image configuration: Rate exceeded"

- id: signature
  any: ["source image rejected", "signaturevalidationfailed"]
  class: Signature
  matches:
    - "SignatureValidationFailed: Source image rejected: A signature was required, but no signature exists"

- id: platform
  any:
    - "no match for platform*"
    - "no image found in"
    - "no matching manifest*"
    - "cannot be used on this platform"
  class: Platform
  matches:
    - "no match for platform in manifest: not found"
    - 'no image found in manifest list for architecture arm64, variant "v8", OS linux'
    - "no matching manifest for linux/arm64/v8 in the manifest list entries"
    - 'image operating system "windows" cannot be used on this platform'

- id: old-format
  any: ["schema 1", "schema1", "no longer supported", "unsupported media type*"]
  class: OldFormat
  matches:
    - "Pulling Schema 1 images have been deprecated and disabled by default since containerd v2.0"
    - "failed to convert schema1 manifest"
    - "not implemented: this media type is no longer supported since containerd v2.1"
    - "unsupported media type application/vnd.cncf.helm.config.v1+json"

- id: damaged-store
  any: ["from content store", "parent snapshot*", "layer not known"]
  class: DamagedStore
  matches:
    - "failed to get reader from content store: content digest sha256:4f4f: not found"
    - "failed to prepare extraction snapshot: parent snapshot sha256:4f4f does not exist: not found"
    - "error committing the finished image: layer not known"

- id: web-page
  any: ["media type text/html", "invalid character '<'"]
  class: WebPage
  matches:
    - "unexpected media type text/html for sha256:4f4f: not found"
    - "invalid character '<' looking for beginning of value"

- id: certificate
  any: ["x509:", "failed to verify certificate"]
  class: Certificate
  matches:
    - "failed to do request: tls: failed to verify certificate: x509: certificate signed by unknown authority"

- id: plain-http
  any: ["http response to https client"]
  class: PlainHttp
  matches:
    - "failed to do request: http: server gave HTTP response to HTTPS client"

- id: unknown-host
  any: ["no such host", "dial tcp: lookup", "server misbehaving", "failure in name resolution"]
  class: UnknownHost
  matches:
    - "failed to do request: dial tcp: lookup registry.example.com: no such host"
    - "dial tcp: lookup registry.example.com on 127.0.0.53:53: server misbehaving"
    - "dial tcp: lookup registry.example.com: Temporary failure in name resolution"

- id: server-error
  any: ["internal server error", "bad gateway", "service unavailable", "503 service", "504 gateway"]
  class: ServerError
  matches:
    - "received unexpected HTTP status: 500 Internal Server Error"
    - "received unexpected HTTP status: 502 Bad Gateway"
    - "received unexpected HTTP status: 503 Service Unavailable"
    - "received unexpected HTTP status: 504 Gateway Time-out"

- id: network
  any:
    - "failed to do request"
    - "dial tcp"
    - "i/o timeout"
    - "tls handshake"
    - "deadline exceeded"
    - "client.timeout exceeded"
    - "connection reset"
    - "connection refused"
    - "proxy authentication required"
    - "registry is unavailable"
  class: Network
  matches:
    - "failed to do request: dial tcp 10.0.3.7:443: i/o timeout"
    - "net/http: TLS handshake timeout"
    - "failed to copy: context deadline exceeded"
    - "request canceled while waiting for connection (Client.Timeout exceeded while awaiting headers)"
    - "read: connection reset by peer"
    - "connect: connection refused"
    - "pinging container registry: Proxy Authentication Required"
    - "image pull failed for shop:1 because the registry is unavailable"

# AKS tries again without credentials, and adds the 401 of that attempt.
- id: not-found
  any: ["manifest unknown", ": not found", "code = notfound", "was deleted or has expired"]
  class: NotFound
  matches:
    - "manifest for shop:9 not found: manifest unknown"
    - "rpc error: code = NotFound desc = failed to resolve reference: shop:9: not found, 401 Unauthorized"
    - "unknown: Tag 9 was deleted or has expired. To pull, revive via time machine"

- id: denied-or-missing
  any: ["does not exist or may require"]
  class: DeniedOrMissing
  matches:
    - "pull access denied, repository does not exist or may require authorization"

- id: forbidden
  any: ["403 forbidden", "403 (forbidden)"]
  class: Denied
  matches:
    - "failed to fetch oauth token: unexpected status: 403 Forbidden"
    - "invalid status code from registry 403 (Forbidden)"

- id: login-rejected
  any:
    - "failed to fetch oauth token"
    - "incorrect username or password"
    - "unable to retrieve auth token"
    - "token has expired"
    - "token is expired"
  class: LoginRejected
  matches:
    - "failed to authorize: failed to fetch oauth token: unexpected status: 401 Unauthorized"
    - "unauthorized: incorrect username or password"
    - "unable to retrieve auth token: invalid username/password"
    - "denied: Your authorization token has expired. Reauthenticate and try again."
    - "unauthorized: the token is expired"

- id: denied
  any:
    - "unauthorized"
    - "no basic auth credentials"
    - "authorization failed"
    - "authentication required"
    - "access denied"
    - "access forbidden"
    - ": denied"
    - "insufficient_scope"
    - "resource is denied"
  class: Denied
  matches:
    - "unauthorized: authentication required"
    - "pull access denied: authorization failed: no basic auth credentials"
    - "Error response from daemon: denied: access forbidden"
    - "requested access to the resource is denied"
    - "error from registry: denied"
    - "server message: insufficient_scope"

- id: unknown-repository
  any:
    - "404 not found"
    - "404 (not found)"
    - "name unknown"
    - "repository not found"
    - "not found in repository"
  class: NotFound
  matches:
    - "unexpected status from HEAD request: 404 Not Found"
    - "invalid status code from registry 404 (Not Found)"
    - "name unknown: repository not found"
    - "Tag 9 not found in repository shop"
