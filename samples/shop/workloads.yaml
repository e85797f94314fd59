# The workloads around the recording. `limit` is in MiB, and `memory` is its used share in percent.
# `failing` is the share of failed requests while itinerary is cut off; without it, no requests are
# measured. `released` is the age of the last change in minutes.
- {namespace: shop, name: storefront, replicas: 2, limit: 512, memory: 24, released: 911, failing: 0,
   calls: [checkout, product-api.catalog, sessions.identity]}
- {namespace: shop, name: checkout, replicas: 1, limit: 256, memory: 43, released: 7262, failing: 38,
   calls: [itinerary.travel, payments.billing, cart]}
- {namespace: shop, name: cart, replicas: 2, limit: 512, memory: 29, released: 317, failing: 0,
   calls: [cart-cache]}
- {namespace: shop, name: cart-cache, replicas: 2, limit: 512, memory: 30, released: 6245, failing: 0}
- {namespace: shop, name: coupons, replicas: 2, limit: 256, memory: 56, released: 791, failing: 0}
- {namespace: shop, name: gift-cards, replicas: 2, limit: 256, memory: 48, released: 673, failing: 0}
- {namespace: shop, name: orders, replicas: 2, limit: 1024, memory: 37, released: 4696, failing: 0,
   calls: [order-events.messaging]}
- {namespace: shop, name: returns, replicas: 2, limit: 512, memory: 46, released: 5321, failing: 0}
- {namespace: shop, name: reviews, replicas: 1, limit: 256, memory: 20, released: 33, failing: 0}
- {namespace: shop, name: wishlist, replicas: 2, limit: 1024, memory: 30, released: 4820, failing: 0}
- {namespace: travel, name: trip-planner, replicas: 3, limit: 512, memory: 29, released: 7575, failing: 64,
   calls: [itinerary, seat-maps]}
- {namespace: travel, name: partner-api, replicas: 2, limit: 512, memory: 24, released: 8041, failing: 91,
   calls: [itinerary]}
- {namespace: travel, name: seat-maps, replicas: 2, limit: 256, memory: 39, released: 463, calls: [tickets]}
- {namespace: travel, name: numbering, replicas: 1, limit: 256, memory: 31, released: 9340}
- {namespace: travel, name: timetables, replicas: 1, limit: 512, memory: 62, released: 269}
- {namespace: billing, name: payments, replicas: 2, limit: 512, memory: 38, released: 8224, failing: 0,
   calls: [ledger, fraud-check]}
- {namespace: billing, name: ledger, replicas: 2, limit: 512, memory: 36, released: 7752, failing: 0}
- {namespace: billing, name: fraud-check, replicas: 2, limit: 512, memory: 54, released: 7452, failing: 0}
- {namespace: billing, name: invoices, replicas: 2, limit: 512, memory: 41, released: 694, failing: 0,
   calls: [ledger]}
- {namespace: billing, name: refunds, replicas: 3, limit: 256, memory: 25, released: 2405, failing: 0,
   calls: [payments]}
- {namespace: billing, name: subscriptions, replicas: 2, limit: 1024, memory: 61, released: 9539, failing: 0,
   calls: [payments]}
- {namespace: billing, name: tax-rates, replicas: 2, limit: 512, memory: 20, released: 8206, failing: 0}
- {namespace: catalog, name: product-api, replicas: 2, limit: 512, memory: 30, released: 8689, failing: 0,
   calls: [prices, stock-api]}
- {namespace: catalog, name: prices, replicas: 1, limit: 256, memory: 44, released: 1008, failing: 0}
- {namespace: catalog, name: stock-api, replicas: 4, limit: 256, memory: 20, released: 4, updated: 3, failing: 0}
- {namespace: catalog, name: suggest, replicas: 3, limit: 256, memory: 44, released: 2, updated: 1, failing: 0}
- {namespace: catalog, name: indexer, replicas: 2, limit: 1024, memory: 25, released: 8102, failing: 0}
- {namespace: catalog, name: importer, replicas: 3, limit: 256, memory: 45, released: 4210, failing: 0}
- {namespace: catalog, name: translations, replicas: 3, limit: 1024, memory: 38, released: 5026, failing: 0}
- {namespace: identity, name: accounts, replicas: 3, limit: 512, memory: 22, released: 4633}
- {namespace: identity, name: sessions, replicas: 2, limit: 512, memory: 73, released: 9111, failing: 0,
   calls: [accounts]}
- {namespace: identity, name: consent, replicas: 3, limit: 1024, memory: 43, released: 22}
- {namespace: identity, name: profiles, replicas: 1, limit: 1024, memory: 34, released: 337, failing: 0,
   calls: [accounts]}
- {namespace: identity, name: token-issuer, replicas: 1, limit: 256, memory: 28, released: 9225}
- {namespace: media, name: thumbnails, replicas: 3, limit: 256, memory: 84, released: 9509}
- {namespace: media, name: uploads, replicas: 2, limit: 1024, memory: 26, released: 2805, failing: 0,
   calls: [thumbnails]}
- {namespace: media, name: image-proxy, replicas: 1, limit: 512, memory: 40, released: 2894}
- {namespace: media, name: video-encoder, replicas: 2, limit: 512, memory: 42, released: 578}
- {namespace: messaging, name: order-events, replicas: 1, limit: 256, memory: 57, released: 9896}
- {namespace: messaging, name: mailer, replicas: 3, limit: 256, memory: 58, released: 19}
- {namespace: messaging, name: push-gateway, replicas: 2, limit: 512, memory: 28, released: 3946}
- {namespace: messaging, name: sms-gateway, replicas: 2, limit: 512, memory: 52, released: 1591}
- {namespace: messaging, name: webhooks, replicas: 2, limit: 256, memory: 52, released: 9433}
- {namespace: messaging, name: newsletter, replicas: 1, limit: 1024, memory: 33, released: 942}
- {namespace: analytics, name: reports, replicas: 2, limit: 1024, memory: 79, released: 9151, failing: 0,
   calls: [warehouse-api]}
- {namespace: analytics, name: warehouse-api, replicas: 2, limit: 1024, memory: 46, released: 1355}
- {namespace: analytics, name: collector, replicas: 2, limit: 1024, memory: 41, released: 796}
- {namespace: analytics, name: experiments, replicas: 2, limit: 1024, memory: 57, released: 463}
- {namespace: analytics, name: exporter, replicas: 2, limit: 1024, memory: 57, released: 8095}
- {namespace: analytics, name: forecasts, replicas: 2, limit: 512, memory: 59, released: 6852}
- {namespace: monitoring, name: dashboards, replicas: 1, limit: 1024, memory: 19, released: 1173}
- {namespace: monitoring, name: log-shipper, replicas: 2, limit: 256, memory: 55, released: 1114}
- {namespace: monitoring, name: status-page, replicas: 3, limit: 1024, memory: 32, released: 8153}
- {namespace: monitoring, name: uptime-probe, replicas: 2, limit: 512, memory: 32, released: 5274}
- {namespace: sandbox, name: mock-bank, replicas: 2, limit: 1024, memory: 58, released: 8057}
- {namespace: sandbox, name: mock-airline, replicas: 3, limit: 512, memory: 36, released: 8243}
