# deploy/tests/shops/test_capture.py checks that the capture writes crash.jsonl.
capture: crash.jsonl
expect:
  incidents:
    - {object: shop/orders, cause: ApplicationCrash, at: 20s..25s, text: "KeyError: 'country'"}
  pages:
    - {object: shop/orders, at: 20s..30s}
  proposals: []
