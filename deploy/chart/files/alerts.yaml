# Objectives over 30 days: 99.9 % of API requests succeed, 99.9 % take less than 64 ms, and data is at
# most one minute old. Burn rate alerts: 14.4 uses up the error budget in two days, 6 in five days.
# $JOB is the job of the release.
groups:
  - name: opsdeck-budgets
    rules:
      - { record: "opsdeck:errors:ratio_rate5m", expr: 'sum by (job) (rate(opsdeck_http_requests_total{job="$JOB",code=~"5.."}[5m])) / sum by (job) (rate(opsdeck_http_requests_total{job="$JOB"}[5m]))' }
      - { record: "opsdeck:errors:ratio_rate30m", expr: 'sum by (job) (rate(opsdeck_http_requests_total{job="$JOB",code=~"5.."}[30m])) / sum by (job) (rate(opsdeck_http_requests_total{job="$JOB"}[30m]))' }
      - { record: "opsdeck:errors:ratio_rate1h", expr: 'sum by (job) (rate(opsdeck_http_requests_total{job="$JOB",code=~"5.."}[1h])) / sum by (job) (rate(opsdeck_http_requests_total{job="$JOB"}[1h]))' }
      - { record: "opsdeck:errors:ratio_rate6h", expr: 'sum by (job) (rate(opsdeck_http_requests_total{job="$JOB",code=~"5.."}[6h])) / sum by (job) (rate(opsdeck_http_requests_total{job="$JOB"}[6h]))' }
      - { record: "opsdeck:slow:ratio_rate5m", expr: '1 - sum by (job) (rate(opsdeck_http_request_duration_seconds_bucket{job="$JOB",le="0.064"}[5m])) / sum by (job) (rate(opsdeck_http_request_duration_seconds_count{job="$JOB"}[5m]))' }
      - { record: "opsdeck:slow:ratio_rate1h", expr: '1 - sum by (job) (rate(opsdeck_http_request_duration_seconds_bucket{job="$JOB",le="0.064"}[1h])) / sum by (job) (rate(opsdeck_http_request_duration_seconds_count{job="$JOB"}[1h]))' }
      - alert: OpsdeckErrors
        expr: opsdeck:errors:ratio_rate5m{job="$JOB"} > 14.4 * 0.001 and opsdeck:errors:ratio_rate1h{job="$JOB"} > 14.4 * 0.001
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of API requests to Opsdeck fail; the monthly error budget lasts two days"
      - alert: OpsdeckErrorsLasting
        expr: opsdeck:errors:ratio_rate30m{job="$JOB"} > 6 * 0.001 and opsdeck:errors:ratio_rate6h{job="$JOB"} > 6 * 0.001
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of API requests to Opsdeck fail; the monthly error budget lasts five days"
      - alert: OpsdeckSlow
        expr: opsdeck:slow:ratio_rate5m{job="$JOB"} > 14.4 * 0.001 and opsdeck:slow:ratio_rate1h{job="$JOB"} > 14.4 * 0.001
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of API requests to Opsdeck take longer than 64 ms"
  - name: opsdeck
    rules:
      - alert: OpsdeckAbsent
        expr: absent(opsdeck_build_info{job="$JOB"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Opsdeck exports no metrics; no replica may be running"
      - alert: OpsdeckDataOld
        expr: max by (namespace, pod) (opsdeck_data_age_seconds{job="$JOB"}) > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.pod }} shows data from {{ $value | humanizeDuration }} ago and refuses writes, because it cannot reach the API server"
      - alert: OpsdeckNoKeys
        expr: min by (job) (opsdeck_api_keys{job="$JOB"}) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A replica of Opsdeck has no API keys, so nobody can sign in"
      - alert: OpsdeckKeyReloadFailed
        expr: increase(opsdeck_api_key_reload_failures_total{job="$JOB"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Opsdeck cannot load the API keys and keeps the old ones, which may include revoked keys"
      - alert: OpsdeckCertificateExpires
        expr: (opsdeck_tls_certificate_end_timestamp_seconds{job="$JOB"} > 0) - time() < 7 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The TLS certificate of {{ $labels.pod }} expires in {{ $value | humanizeDuration }}"
      - alert: OpsdeckPanics
        expr: increase(opsdeck_http_panics_total{job="$JOB"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "A request handler in {{ $labels.pod }} panicked; see its log"
      - alert: OpsdeckControllerFailing
        expr: opsdeck_controller_state{job="$JOB", state=~"failing|blocked"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.controller }} controller in {{ $labels.pod }} is {{ $labels.state }}; see its log"
      - alert: OpsdeckNotificationsFailing
        expr: max by (job) (opsdeck_notification_channels_failing{job="$JOB"}) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Opsdeck cannot deliver to {{ $value }} of its notification channels; see Settings → Notifications"
      - alert: OpsdeckConnectionLimit
        expr: increase(opsdeck_connections_refused_total{job="$JOB"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.pod }} reached its connection limit and refuses new connections"
