# The forms in which programs report the requests that they serve, in the order of preference.
# Proxies come first, because they also count the requests that a program never answers. Ingress
# controllers come last, because they see only requests from outside.
#
# histogram     the metric without _bucket
# counter       by default, the _count of the histogram
# milliseconds  the unit of the histogram is not seconds
# optionalUnit  the name can lack its unit, as Mimir stores OTLP by default
# namespace     the label with the namespace of the workload
# pod, by       the label with the pod, or else those that name the workload
# targetInfo    namespace and pod are labels of target_info
# served, successful   label matchers
# abandoned     matches the requests whose caller gave up. They fail if they are half of all
# sample        for the tests: the labels of all requests, of a success and of a failure

- &istio
  id: istio
  counter: istio_requests_total
  histogram: istio_request_duration_milliseconds
  milliseconds: true
  # Any pod can export destination_workload. Prometheus itself sets namespace and pod.
  namespace: namespace
  pod: pod
  served: 'reporter="destination"'
  successful: 'response_code!~"5..", grpc_response_status!~"2|4|12|13|14|15"'
  # Envoy records no status for a request whose client has disconnected.
  abandoned: 'response_code="0", grpc_response_status!~"2|4|12|13|14|15"'
  sample:
    - 'namespace="shop",pod="$pod",reporter="destination"'
    - 'response_code="200"'
    - 'response_code="200",grpc_response_status="14"'
- <<: *istio
  id: istio-ambient
  namespace: destination_service_namespace
  pod: null
  by: [destination_service_name]
  served: 'reporter="waypoint"'
  sample:
    - 'namespace="shop",pod="waypoint",reporter="waypoint",destination_service_namespace="shop",destination_service_name="istio-ambient"'
    - 'response_code="200"'
    - 'response_code="503"'
- id: linkerd
  counter: response_total
  histogram: response_latency_ms
  milliseconds: true
  namespace: namespace
  pod: pod
  # The port 4191 serves the probes and metrics of the proxy.
  served: 'direction="inbound", target_addr!~".*:4191"'
  successful: 'classification="success"'
  sample: ['namespace="shop",pod="$pod",direction="inbound"', 'classification="success"', 'classification="failure"']

# OpenTelemetry and Beyla
- &http
  id: otel
  histogram: http_server_request_duration_seconds
  optionalUnit: true
  namespace: k8s_namespace_name
  pod: k8s_pod_name
  served: 'k8s_pod_name!=""'
  successful: 'http_response_status_code!~"5.."'
  sample: ['k8s_namespace_name="shop",k8s_pod_name="$pod"', 'http_response_status_code="404"', 'http_response_status_code="500"']
- <<: *http
  id: otel-scraped
  namespace: namespace
  pod: pod
  # With exported_job, the label pod names a collector.
  served: 'k8s_pod_name="", exported_job=""'
  sample: ['namespace="shop",pod="$pod"', 'http_response_status_code="200"', 'http_response_status_code="503"']
- <<: *http
  id: otel-otlp
  targetInfo: true
  served: 'k8s_pod_name=""'
  sample: ['job="otel-otlp",instance="1"', 'http_response_status_code="200"', 'http_response_status_code="503"']
- &rpc
  id: rpc
  histogram: rpc_server_call_duration_seconds
  optionalUnit: true
  namespace: k8s_namespace_name
  pod: k8s_pod_name
  served: 'k8s_pod_name!=""'
  successful: 'rpc_response_status_code!~"(?i)unknown|deadline_?exceeded|unimplemented|internal|unavailable|data_?loss"'
  sample: ['k8s_namespace_name="shop",k8s_pod_name="$pod"', 'rpc_response_status_code="OK"', 'rpc_response_status_code="UNAVAILABLE"']
- <<: *rpc
  id: rpc-scraped
  namespace: namespace
  pod: pod
  served: 'k8s_pod_name="", exported_job=""'
  sample: ['namespace="shop",pod="$pod"', 'rpc_response_status_code="NOT_FOUND"', 'rpc_response_status_code="INTERNAL"']
- <<: *rpc
  id: rpc-otlp
  targetInfo: true
  served: 'k8s_pod_name=""'
  sample: ['job="rpc-otlp",instance="1"', 'rpc_response_status_code="OK"', 'rpc_response_status_code="DEADLINE_EXCEEDED"']

# The names before the stable conventions of OpenTelemetry. Python still uses them by default.
- &oldHttp
  id: otel-old
  histogram: http_server_duration_milliseconds
  optionalUnit: true
  milliseconds: true
  namespace: k8s_namespace_name
  pod: k8s_pod_name
  served: 'k8s_pod_name!=""'
  successful: 'http_status_code!~"5.."'
  sample: ['k8s_namespace_name="shop",k8s_pod_name="$pod"', 'http_status_code="404"', 'http_status_code="500"']
- <<: *oldHttp
  id: otel-old-scraped
  namespace: namespace
  pod: pod
  served: 'k8s_pod_name="", exported_job=""'
  sample: ['namespace="shop",pod="$pod"', 'http_status_code="404"', 'http_status_code="500"']
- <<: *oldHttp
  id: otel-old-otlp
  targetInfo: true
  served: 'k8s_pod_name=""'
  sample: ['job="otel-old-otlp",instance="1"', 'http_status_code="404"', 'http_status_code="500"']

- id: grpc
  counter: grpc_server_handled_total
  histogram: grpc_server_handling_seconds
  namespace: namespace
  pod: pod
  # A stream can last for hours.
  served: 'grpc_type=~"(?i)unary"'
  successful: 'grpc_code!~"(?i)unknown|deadline_?exceeded|unimplemented|internal|unavailable|data_?loss"'
  sample: ['namespace="shop",pod="$pod",grpc_type="unary"', 'grpc_code="NotFound"', 'grpc_code="DeadlineExceeded"']
- id: spring
  histogram: http_server_requests_seconds
  namespace: namespace
  pod: pod
  served: 'uri!~"/actuator.*"'
  successful: 'status!~"5.."'
  sample: ['namespace="shop",pod="$pod",uri="/orders"', 'status="200"', 'status="500"']
# Micrometer exports OTLP in milliseconds.
- &micrometer
  id: micrometer
  histogram: http_server_requests_milliseconds
  optionalUnit: true
  milliseconds: true
  namespace: k8s_namespace_name
  pod: k8s_pod_name
  served: 'uri!~"/actuator.*", k8s_pod_name!=""'
  successful: 'status!~"5.."'
  sample: ['k8s_namespace_name="shop",k8s_pod_name="$pod"', 'status="200"', 'status="500"']
- <<: *micrometer
  id: micrometer-scraped
  namespace: namespace
  pod: pod
  served: 'uri!~"/actuator.*", k8s_pod_name="", exported_job=""'
  sample: ['namespace="shop",pod="$pod"', 'status="200"', 'status="500"']
- <<: *micrometer
  id: micrometer-otlp
  targetInfo: true
  served: 'uri!~"/actuator.*", k8s_pod_name=""'
  sample: ['job="micrometer-otlp",instance="1"', 'status="200"', 'status="500"']

- &spans
  id: spans
  histogram: traces_span_metrics_duration_milliseconds
  optionalUnit: true
  milliseconds: true
  namespace: k8s_namespace_name
  by: [service_name]
  served: 'span_kind="SPAN_KIND_SERVER"'
  successful: 'status_code!="STATUS_CODE_ERROR"'
  sample:
    - 'namespace="monitoring",k8s_namespace_name="shop",service_name="spans",span_kind="SPAN_KIND_SERVER"'
    - 'status_code="STATUS_CODE_UNSET"'
    - 'status_code="STATUS_CODE_ERROR"'
- <<: *spans
  id: spans-seconds
  histogram: traces_span_metrics_duration_seconds
  optionalUnit: false
  milliseconds: false
  # By default, the connector adds no namespace.
  sample: ['service_name="spans-seconds",span_kind="SPAN_KIND_SERVER"', 'status_code="STATUS_CODE_OK"', 'status_code="STATUS_CODE_ERROR"']

- &nginx
  id: nginx
  counter: nginx_ingress_controller_requests
  histogram: nginx_ingress_controller_request_duration_seconds
  namespace: exported_namespace
  by: [exported_service, service]
  served: 'ingress!="", exported_namespace!=""'
  successful: 'status!~"5.."'
  abandoned: 'status="499"'
  sample:
    - 'namespace="monitoring",service="controller",exported_namespace="shop",exported_service="nginx",ingress="a"'
    - 'status="200"'
    - 'status="502"'
# Scraped with honor_labels.
- <<: *nginx
  id: nginx-honored
  namespace: namespace
  served: 'ingress!="", exported_namespace=""'
  sample: ['namespace="shop",service="nginx-honored",ingress="a"', 'status="200"', 'status="504"']
- id: traefik
  counter: traefik_service_requests_total
  histogram: traefik_service_request_duration_seconds
  by: [exported_service, service]
  served: 'protocol!~"websocket|sse"'
  # For gRPC, the code is its status. Traefik reads no trailers, so it records a success as 2.
  successful: 'code!~"5..|4|12|13|14|15"'
  abandoned: 'code="499"'
  sample: ['namespace="monitoring",service="shop-traefik-80@kubernetes",protocol="http"', 'code="200"', 'code="502"']
- id: envoy-gateway
  counter: envoy_cluster_upstream_rq_xx
  histogram: envoy_cluster_upstream_rq_time
  milliseconds: true
  by: [envoy_cluster_name]
  served: 'envoy_cluster_name=~"httproute/.+"'
  successful: 'envoy_response_code_class!="5"'
  sample: ['envoy_cluster_name="httproute/shop/site/rule/0"', 'envoy_response_code_class="2"', 'envoy_response_code_class="5"']
