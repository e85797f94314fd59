"""Faults and harmless changes for the shop of shop.yaml. Each case gets a namespace."""

import json
import os
import shlex
from dataclasses import dataclass
from enum import Enum

MEASURES_RATE = os.environ.get("OPSDECK_FAULTS") == "all"


class Orders(Enum):
    WORK = "work"
    FAIL = "fail"
    SLOW = "are slow"


@dataclass(frozen=True)
class Logs:
    # Directives of nginx.
    gateway: str
    orders: str
    payments: str
    has_orders_access_log: bool = False


@dataclass(frozen=True)
class Noise:
    # The background jobs of programs/orders.py, and further paths that the customers request.
    jobs: str = ""
    paths: str = ""


def access_log(definition: str) -> str:
    return f"log_format main {definition}; access_log /dev/stdout main;"


COMBINED = """$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent "$http_referer" """
COMBINED += '"$http_user_agent"'
JSON_FIELDS = """{"time":"$time_iso8601","method":"$request_method","uri":"$request_uri","status":$status,"""
JSON_FIELDS += """"bytes":$body_bytes_sent,"request_time":$request_time,"upstream":"$upstream_addr"}"""
# The default formats of nginx and Gunicorn have no durations.
DEFAULT = Logs("access_log /dev/stdout;", "text", "logfmt", has_orders_access_log=True)
TIMED = Logs(access_log(f"""'{COMBINED} rt=$request_time urt="$upstream_response_time"'"""), "logfmt", "json")
JSON = Logs(access_log(f"escape=json '{JSON_FIELDS}'"), "json", "text")
APPENDED = Logs(access_log(f"'{COMBINED} $request_time'"), "text", "json", has_orders_access_log=True)
LTSV_FIELDS = r"time:$time_iso8601\thost:$remote_addr\treq:$request\tstatus:$status\treqtime:$request_time"
LTSV = Logs(access_log(f"'{LTSV_FIELDS}'"), "klog", "pino")
PAIRS = "ts=$time_iso8601 method=$request_method path=$uri code=$status took=${request_time}s peer=$upstream_addr"
LOGFMT = Logs(access_log(f"'{PAIRS}'"), "pino", "klog")

SILENCE = Noise()
ERRORS = Noise("traces", "/wp-login.php /api/coupons/{} /api/recommendations/{}")
BURSTS = Noise("prices", "/favicon.ico")
REPORTS = Noise(paths="/api/reports/{}")


@dataclass(frozen=True)
class Case:
    logs: Logs
    # Arguments of kubectl.
    commands: tuple[str, ...] = ()
    orders: Orders = Orders.WORK
    # The accepted objects and causes of the first finding.
    objects: tuple[str, ...] = ()
    causes: tuple[str, ...] = ()
    noise: Noise = SILENCE


def patch(target: str, **fields: object) -> str:
    return f"patch {target} --patch {shlex.quote(json.dumps(fields))}"


def configure(name: str, key: str, value: str) -> str:
    return patch(f"configmap/{name}", data={key: value})


def restart(name: str) -> str:
    return f"rollout restart deployment/{name}"


def release(version: str) -> str:
    return f"set image deployment/orders orders=localhost/orders:{version}"


def sql(statement: str) -> str:
    return f"exec postgres-0 -- psql shop --command {shlex.quote(statement)}"


def redis(command: str) -> str:
    return f"exec deployment/redis -- redis-cli {command}"


ORDERS, PAYMENTS, REDIS = "Deployment/orders", "Deployment/payments", "Deployment/redis"
POSTGRES = "StatefulSet/postgres"
FAIL, SLOW, LOGIN, DNS = "RequestsFail", "SlowResponses", "DatabaseAuthenticationFailed", "DNSResolutionFailed"
LOCK = "psql shop --command 'BEGIN; LOCK orders; SELECT pg_sleep(3600)' >/dev/null 2>&1 &"
COREFILE = """cluster.local {
  bind {$NODE_IP}
  errors
  ready
  template ANY ANY payments.shop-coredns.svc.cluster.local {
    rcode NXDOMAIN
  }
  kubernetes
}
"""
RATE_LIMIT = """proxy_read_timeout 10s;
limit_req_zone $binary_remote_addr zone=customers:1m rate=10r/m;
limit_req zone=customers;
limit_req_status 429;
"""
# Stays below the statement timeout of orders.
AUDIT = """CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM pg_sleep(2.6); RETURN NEW; END$$;
CREATE TRIGGER audit BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION audit()"""

FAULTS = {
    # The calls to payments go to the gateway, which logs a missing file.
    "proxy": Case(
        LOGFMT,
        ("set env deployment/orders http_proxy=http://gateway:80",),
        Orders.FAIL,
        (ORDERS,),
        (FAIL, "ServiceAddressWrong"),
    ),
    # The server has no TLS.
    "ssl-mode": Case(
        LTSV,
        ("set env deployment/orders PGSSLMODE=require",),
        Orders.FAIL,
        (ORDERS,),
        (FAIL, "DatabaseUnreachable"),
        BURSTS,
    ),
    "target-port": Case(
        DEFAULT,
        (patch("service/postgres", spec={"ports": [{"port": 5432, "targetPort": 6432}]}),),
        Orders.FAIL,
        ("Service/postgres",),
        ("ServicePortMismatch", "DatabaseUnreachable"),
        ERRORS,
    ),
    # The Service has a ready endpoint that answers, but it is the wrong program.
    "wrong-backend": Case(
        JSON,
        (
            patch(
                "service/orders", spec={"selector": {"app": "payments"}, "ports": [{"port": 8000, "targetPort": 8080}]}
            ),
        ),
        Orders.FAIL,
        ("Service/orders",),
        ("ServiceSelectorMismatch", "GatewayMisrouted", FAIL),
    ),
    # The Service is gone, so a finding may name the workload that needs it.
    "no-service": Case(
        APPENDED,
        ("delete service/payments",),
        Orders.FAIL,
        ("Service/payments", ORDERS),
        ("ServiceAddressWrong", DNS),
        REPORTS,
    ),
    # A charge takes 20 ms, so the attempts with 4, 8 and 16 ms time out, and a later one succeeds.
    "retries": Case(
        LOGFMT,
        (patch("configmap/orders", data={"PAYMENT_TIMEOUT_MS": "4", "PAYMENT_RETRIES": "8"}), restart("orders")),
        Orders.SLOW,
        (ORDERS, "ConfigMap/orders"),
        (SLOW,),
    ),
    # Per minute instead of per second. The probe passes, because `return` comes before the limit.
    "rate-limit": Case(
        TIMED,
        (configure("gateway", "timeouts.conf", RATE_LIMIT), restart("gateway")),
        Orders.FAIL,
        ("Deployment/gateway", "ConfigMap/gateway"),
        (FAIL,),
        ERRORS,
    ),
    # Euros instead of cents. All orders get status 402, and no program logs an error.
    "declined": Case(
        LTSV,
        (configure("payments", "flags.json", '{"newAcquirerPercent": 0, "maxAmount": 250}'),),
        Orders.FAIL,
        (PAYMENTS, "ConfigMap/payments"),
        (FAIL,),
    ),
    # With the last comma, payments closes each connection without an answer.
    "flag-syntax": Case(
        DEFAULT,
        (configure("payments", "flags.json", '{"newAcquirerPercent": 0,}'),),
        Orders.FAIL,
        (PAYMENTS, "ConfigMap/payments"),
        (FAIL,),
        BURSTS,
    ),
    # Redis has no replica, so it refuses all writes.
    "min-replicas": Case(
        LOGFMT,
        (redis("config set min-replicas-to-write 1"),),
        Orders.FAIL,
        (REDIS,),
        (FAIL, "DatabaseReadOnly"),
        ERRORS,
    ),
    "trigger": Case(
        TIMED,
        (sql("ALTER DATABASE shop SET log_min_duration_statement = 1000"), sql(AUDIT)),
        Orders.SLOW,
        (POSTGRES,),
        (SLOW,),
    ),
    "address": Case(
        DEFAULT,
        ("set env deployment/orders PAYMENTS_URL=http://payments:8080/v2",),
        Orders.FAIL,
        (ORDERS,),
        ("ServiceAddressWrong", FAIL),
    ),
    "rights": Case(TIMED, (sql("REVOKE INSERT ON orders FROM shop"),), Orders.FAIL, (POSTGRES,), (FAIL,)),
    "cpu": Case(
        JSON,
        ("set resources deployment/payments --limits cpu=25m",),
        Orders.SLOW,
        (PAYMENTS,),
        ("CPUOverload", SLOW),
    ),
    "flag": Case(
        APPENDED,
        (configure("payments", "flags.json", '{"newAcquirerPercent": 75}'),),
        Orders.FAIL,
        (PAYMENTS, "ConfigMap/payments"),
        (FAIL,),
        BURSTS,
    ),
    "maxmemory": Case(
        JSON, (redis("config set maxmemory 1"),), Orders.FAIL, (REDIS,), (FAIL, "OutOfMemory", "DatabaseReadOnly")
    ),
    "version": Case(TIMED, (release("1.5.0"),), Orders.FAIL, (ORDERS,), (FAIL,), ERRORS),
    # Nothing tells whether the server or the client has the intended password.
    "password": Case(
        DEFAULT,
        (sql("ALTER ROLE shop PASSWORD 'rotated'"),),
        Orders.FAIL,
        (POSTGRES, ORDERS, "Secret/database"),
        (LOGIN,),
    ),
    # Open connections would need no password.
    "requirepass": Case(
        TIMED,
        (redis("config set requirepass rotated"), redis("-a rotated client kill type normal")),
        Orders.FAIL,
        (REDIS, ORDERS),
        (LOGIN, FAIL),
    ),
    "dns-policy": Case(
        JSON,
        (patch("deployment/orders", spec={"template": {"spec": {"dnsPolicy": "Default"}}}),),
        Orders.FAIL,
        (ORDERS,),
        (DNS,),
    ),
    "delay": Case(
        TIMED,
        (configure("orders", "BATCH_WINDOW_MS", "3000"), restart("orders")),
        Orders.SLOW,
        (ORDERS, "ConfigMap/orders"),
        (SLOW,),
    ),
    "lock": Case(
        APPENDED, (f"exec postgres-0 -- sh -c {shlex.quote(LOCK)}",), Orders.FAIL, (POSTGRES,), (SLOW, FAIL), BURSTS
    ),
    "timeout": Case(
        DEFAULT,
        (configure("gateway", "timeouts.conf", "proxy_read_timeout 10ms;"), restart("gateway")),
        Orders.FAIL,
        ("Deployment/gateway", "ConfigMap/gateway"),
        (FAIL,),
    ),
    "database-name": Case(
        APPENDED,
        ("set env deployment/orders PGDATABASE=shop_staging",),
        Orders.FAIL,
        (ORDERS,),
        (FAIL, "ServiceAddressWrong", "DatabaseUnreachable"),
        REPORTS,
    ),
    "read-only": Case(
        JSON,
        (sql("ALTER DATABASE shop SET default_transaction_read_only = on"),),
        Orders.FAIL,
        (POSTGRES,),
        ("DatabaseReadOnly",),
        ERRORS,
    ),
    "coredns": Case(
        DEFAULT,
        (
            f"--namespace kube-system {configure('coredns', 'Corefile', COREFILE)}",
            f"--namespace kube-system {restart('coredns')}",
        ),
        Orders.FAIL,
        ("Deployment/coredns", "ConfigMap/coredns"),
        (DNS,),
    ),
}

HEALTHY = {
    # After a change of a flag, most charges log a new error, and succeed.
    "shadow": Case(
        LOGFMT,
        (
            configure("payments", "flags.json", '{"newAcquirerPercent": 0, "shadowRiskPercent": 80}'),
            restart("payments"),
        ),
    ),
    # The reports were always slow, but only now does PostgreSQL log durations.
    "query-log": Case(DEFAULT, (sql("ALTER DATABASE shop SET log_min_duration_statement = 0"),), noise=REPORTS),
    # Suddenly, 40 % of the requests follow dead links. nginx logs an error for each missing file.
    "dead-links": Case(
        LTSV,
        ("set env deployment/client 'EXTRA_PATHS=/sitemap.xml /static/app.{}.js /sale/{} /api/wishlists/{}'",),
    ),
    "errors": Case(DEFAULT, noise=ERRORS),
    "bursts": Case(JSON, noise=BURSTS),
    "reports": Case(TIMED, noise=REPORTS),
    "rollout": Case(APPENDED, (release("1.4.1"),), noise=ERRORS),
    "tuning": Case(
        JSON,
        (configure("orders", "BATCH_WINDOW_MS", "10"), restart("orders")),
        noise=Noise("traces prices", f"{ERRORS.paths} {REPORTS.paths}"),
    ),
}

TWO_REPLICAS = (
    patch("deployment/orders", spec={"replicas": 2, "strategy": {"type": "Recreate", "rollingUpdate": None}}),
    "rollout status deployment/orders",
)
# The new version renames a column and serves, but the quota refuses its second pod. After a
# rollback, both pods are ready and no order succeeds.
LARGER = {"name": "orders", "image": "localhost/orders:2.0.0", "resources": {"requests": {"memory": "256Mi"}}}
MIGRATION = Case(
    DEFAULT,
    (
        "create quota memory --hard requests.memory=512Mi",
        *TWO_REPLICAS,
        patch("deployment/orders", spec={"template": {"spec": {"containers": [LARGER]}}}),
        "wait deployment/orders --for condition=ReplicaFailure --timeout 5m",
        "wait deployment/orders --for jsonpath={.status.readyReplicas}=1 --timeout 5m",
    ),
)

# Only the image differs. It renames the column silently, and its second pod crashes. `opsdeck fix`
# gets the name of the object, because only a person may set back an image that has run.
SINGLETON = Case(
    DEFAULT,
    (
        *TWO_REPLICAS,
        release("2.1.0"),
        "wait deployment/orders --for jsonpath={.status.unavailableReplicas}=1 --timeout 5m",
    ),
    objects=(ORDERS,),
)
FIXES = {"migration": MIGRATION, "singleton": SINGLETON}

ALL_CASES = {**FAULTS, **HEALTHY, **FIXES}
# `make measure-requests` runs all cases.
SAMPLE = ["address", "rights", "rollout", *FIXES]
SELECTED = [name for name in os.environ.get("OPSDECK_SHOPS", "").split(",") if name]
assert set(SELECTED) <= set(ALL_CASES), f"OPSDECK_SHOPS must name some of {', '.join(ALL_CASES)}"
CASES = {name: ALL_CASES[name] for name in SELECTED or (ALL_CASES if MEASURES_RATE else SAMPLE)}
