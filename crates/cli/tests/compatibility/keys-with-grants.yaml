# The entries with several grants, as their first release wrote and accepted them. Do not edit.
- keyHash: sha256:f78561ce2ab13d1c2be03c49a859dd883d6ac6ccc4491c6a4f89b1a6ca46aa81
  name: "mira"
  grants: [{"namespaces":["shop","shop-*"],"role":"operator"},{"role":"commenter"}]
  createdBy: ["admin"]
- key: fixture-plain
  grants:
    - {role: operator, namespaces: [shop, shop-*]}
    - role: commenter
