# A secret store is sealed. No setting names it, and each library has its own words around its message.
start:
  - node: node-1
  - deployment: shop/cart, bank/ledger, zoo/tickets, shop/search
at 10s:
  - {crash: shop/cart, lines: ["hvac.exceptions.VaultDown: Vault is sealed, unseal keys required"]}
at 25s:
  - {crash: bank/ledger, lines: ['level=fatal msg="read secret" err="Vault is sealed, unseal keys required"']}
at 40s:
  - {crash: zoo/tickets, lines: ["Error: Vault is sealed, unseal keys required"]}
  - {crash: shop/search, lines: ["FATAL the synonym table has no default language"]}
at 55s:
  - restart: opsdeck
end: 1m30s
expect:
  incidents:
    - {object: shop/cart, stage: Resolved}
    - {cause: SharedError, resolved: never, text: 3 workloads in 3 namespaces}
    - {object: shop/search, resolved: never}
  pages:
    - {object: shop/cart, at: 10s..20s, resolved: never}
    - {object: shop/search, at: 40s..50s}
  proposals: []
