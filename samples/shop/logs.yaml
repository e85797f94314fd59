# The lines of the logs of ready pods. Words that start with $ are replaced. A line that is listed
# twice is twice as frequent.
start: ["INFO $name is listening on :8080"]
probe: ["INFO GET /healthz 200"]
warning:
  - "WARN slow query took $slow ms"
  - "WARN slow query took $slow ms"
  - "WARN refreshing the session for request $id: token=sample-$id has expired"
failure:
  - "ERROR request $id failed: GET http://$callee/v1/items: connect: connection refused"
  - "ERROR request $id failed: GET http://$callee/v1/items: connect: connection refused"
  - "ERROR request $id failed: GET http://$callee/v1/items: connect: connection refused"
  - "WARN retrying the call to $callee in $ms ms"
  - |-
    ERROR RetryException: gave up on request $id after 3 attempts
    	at shop.http.Retry.run(Retry.java:88)
    	at shop.http.Client.get(Client.java:141)
    	at shop.api.Handler.handle(Handler.java:57)
    	at java.base/java.lang.Thread.run(Thread.java:1583)
# The lines of numbering until it is restarted. They explain samples/unknown-cause.
stale:
  - "INFO granted a block of series 41 in $ms ms"
  - "INFO granted a block of series 41 in $ms ms"
  - "INFO series 42 has begun; it is loaded at the next start"
# The lines of the workloads that are not listed below.
routine:
  - "INFO GET /v1/$name/$id 200 in $ms ms"
  - "INFO GET /v1/$name/$id 200 in $ms ms"
  - "INFO POST /v1/$name 201 in $ms ms"
  - "INFO cache refreshed with $count entries"
workloads:
  cart: ["INFO added item sku-$id to the cart in $ms ms", "INFO loaded a cart with $count items"]
  checkout: ["INFO order $id confirmed in $ms ms", "INFO priced a basket of $count items"]
  invoices: ["INFO rendered invoice $id in $ms ms", "INFO queued $count invoices for delivery"]
  ledger:
    - '{"level":"info","msg":"entry booked","entry":"$id","duration_ms":$ms}'
    - '{"level":"info","msg":"balance read","account":"$id","duration_ms":$ms}'
  mailer: ['level=info msg="mail sent" message_id=$id duration=$msms']
  numbering: ["INFO granted a block of series 42 in $ms ms"]
  payments: ["INFO charge ch_$id captured in $ms ms", "INFO charge ch_$id authorized for $count EUR"]
  thumbnails: ["INFO resized image $id to 3 sizes in $ms ms"]
  tickets: ["INFO issued ticket $id in $ms ms"]
  trip-planner: ["INFO planned trip $id with $count options in $ms ms"]
