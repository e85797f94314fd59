# An edit is [file, old text, new text]. `Case` in repository.rs explains the other members.
# Three cases with the same bad value in their pod templates would be one incident, of a shared change.
- service: cart
  summary: "Argo CD: image in a manifest"
  layouts: [manifest, application]
  before: [[apps/cart/staging/app.yaml, 1.4.0, 2.0.0], [apps/cart/production/app.yaml, 1.4.0, 1.4.1]]
  title: Promote cart to production
  bad: [[apps/cart/production/app.yaml, 1.4.1, 2.0.0]]
  after: [[apps/cart/production/app.yaml, "value: info", "value: debug"]]

- service: checkout
  summary: "Argo CD: newTag, three services at once"
  layouts: [overlay, application]
  title: Weekly release
  bad: [[apps/checkout/production/kustomization.yaml, "checkout\n  newTag: 1.4.0", "checkout\n  newTag: 2.0.0"]]
  beside:
    - [apps/checkout/production/kustomization.yaml, "mailer\n  newTag: 1.4.0", "mailer\n  newTag: 2.0.0"]
    - [charts/mailer/values-production.yaml, 1.4.0, 2.0.0]

- service: search
  summary: "Argo CD: patch file, from an old branch"
  layouts: [overlay, application]
  before: [[apps/search/production/settings.env, info, warn]]
  title: Use the recommended memory limit
  bad: [[apps/search/production/resources.yaml, 256Mi, 16Mi]]
  after: [[apps/search/staging/resources.yaml, 256Mi, 16Mi]]
  twist: OldBranch

- service: payments
  summary: "Argo CD: inline patch"
  layouts: [overlay, application]
  before:
    - - apps/payments/production/kustomization.yaml
      - "- path: resources.yaml\n"
      - |
        - path: resources.yaml
        - target: {kind: Deployment, name: payments}
          patch: |-
            - op: replace
              path: /spec/template/spec/containers/0/resources/limits/memory
              value: 512Mi
  title: "chore(payments): lower the limit after the sale"
  bad: [[apps/payments/production/kustomization.yaml, 512Mi, 24Mi]]
  after: [[apps/payments/production/kustomization.yaml, "mailer\n  newTag: 1.4.0", "mailer\n  newTag: 1.5.0"]]

- service: orders
  summary: "Argo CD: tag@digest in both environments"
  layouts: [chart, helm-application]
  title: "chore(deps): update orders to v2"
  bad:
    - - charts/orders/values-production.yaml
      - 1.4.0
      - &pinned 2.0.0@sha256:5f1c0e7a9b3d4c2e8f6a1b0d9c7e5f3a2b4d6c8e0f1a3b5d7c9e2f4a6b8d0c1e
  beside: [[charts/orders/values-staging.yaml, 1.4.0, *pinned]]

- service: ratings
  summary: "Argo CD: appVersion"
  layouts: [chart, helm-application]
  before:
    - [charts/ratings/values-production.yaml, "image:\n  tag: \"1.4.0\"\n", ""]
    - [charts/ratings/values-staging.yaml, 1.4.0, 2.0.0]
  title: Release ratings 2.0.0
  bad: [[charts/ratings/Chart.yaml, 1.4.0, 2.0.0], [charts/ratings/Chart.yaml, 0.1.0, 0.2.0]]

- service: reviews
  summary: "Argo CD: defaults of two charts"
  layouts: [chart, helm-application]
  title: Reduce the memory of small services
  bad: [[charts/reviews/values.yaml, 256Mi, 32Mi]]
  beside: [[charts/mailer/values.yaml, 256Mi, 32Mi]]
  after: [[charts/reviews/values.yaml, "image:\n", "# Owned by the content team.\nimage:\n"]]

- service: accounts
  summary: "Argo CD: ConfigMap, read at a later start"
  layouts: [manifest, application]
  title: Let accounts choose its threads
  bad: [[apps/accounts/production/app.yaml, '"4"', auto]]
  beside: [[apps/accounts/staging/app.yaml, '"4"', auto]]
  twist: LateRestart

- service: shipping
  summary: "Argo CD: generated ConfigMap"
  layouts: [overlay, application]
  before: [[apps/shipping/production/resources.yaml, 256Mi, 384Mi]]
  title: Remove unused settings
  bad: [[apps/shipping/production/settings.env, "THREADS=4\nLOG_LEVEL", LOG_LEVEL]]

- service: invoices
  summary: "Argo CD: ConfigMap with a checksum"
  layouts: [chart, helm-application]
  before: [[charts/invoices/values-production.yaml, 1.4.0, 1.5.0]]
  title: More threads for the end of the month
  bad: [[charts/invoices/values-production.yaml, "config:\n", "config:\n  THREADS: 2x\n"]]
  after: [[charts/invoices/values-staging.yaml, info, debug]]

- service: catalog
  summary: "Argo CD: ApplicationSet with two sources"
  further: true
  layouts: [application-set]
  before: [[values/catalog/staging.yaml, "config:", "image:\n  tag: 1.5.0\nconfig:"]]
  title: Make 2.0.0 the default of catalog
  bad: [[values/catalog/common.yaml, 1.4.0, 2.0.0]]
  mentions: catalog-staging

- service: profile
  summary: "Argo CD: values in an app of apps"
  further: true
  layouts: [chart, helm-application]
  before:
    - [clusters/production/argocd/profile.yaml, "helm:", "helm:\n      values: |\n        image:\n          tag: 1.4.1"]
    - [charts/profile/values-staging.yaml, 1.4.0, 2.0.0]
  title: Deploy the new profile page
  bad: [[clusters/production/argocd/profile.yaml, 1.4.1, 2.0.0]]
  beside: [[clusters/production/argocd/mailer.yaml, "helm:", "helm:\n      values: 'config: {LOG_LEVEL: warn}'"]]

- service: quotes
  summary: "Argo CD: tag file of a parent chart"
  further: true
  layouts: [app-list]
  before: [[charts/quotes/values-production.yaml, "image: mailer", "image: mailer\n    level: warn"]]
  title: Deploy quotes 2.0.0
  bad: [[charts/quotes/tags/production/quotes, 1.4.0, 2.0.0]]
  beside: [[charts/quotes/tags/staging/quotes, 1.4.0, 2.0.0]]
  along: [[charts/quotes/tags/production/quotes-mailer, 1.4.0, 2.0.0]]

- service: labels
  summary: "Argo CD: list of apps in a parent chart"
  further: true
  layouts: [app-list]
  before:
    - [charts/labels/values-production.yaml, "image: labels", "image: labels\n    tag: 1.4.1"]
    - [charts/labels/values-production.yaml, "image: mailer", "image: mailer\n    tag: 1.4.1"]
  title: Deploy labels 2.0.0
  bad: [[charts/labels/values-production.yaml, "labels\n    tag: 1.4.1", "labels\n    tag: 2.0.0"]]
  along: [[charts/labels/values-production.yaml, "mailer\n    tag: 1.4.1", "mailer\n    tag: 2.0.0"]]

- service: routes
  summary: "Flux: images of a Kustomization"
  further: true
  layouts: [overlay, flux]
  before:
    - - clusters/production/flux/routes.yaml
      - "spec:\n"
      - |
        spec:
          images:
            - {name: registry.test/routes, newTag: 1.4.1}
            - {name: registry.test/mailer, newTag: 1.4.1}
  title: Deploy routes 2.0.0
  bad: [[clusters/production/flux/routes.yaml, "routes, newTag: 1.4.1", "routes, newTag: 2.0.0"]]
  along: [[clusters/production/flux/routes.yaml, "mailer, newTag: 1.4.1", "mailer, newTag: 2.0.0"]]

- service: refunds
  summary: "Flux: variables of a Kustomization"
  further: true
  layouts: [overlay, flux]
  before:
    - [apps/refunds/production/kustomization.yaml, 1.4.0, "${app}"]
    - [apps/refunds/production/kustomization.yaml, 1.4.0, "${mailer}"]
    - - clusters/production/flux/refunds.yaml
      - "spec:\n"
      - |
        spec:
          postBuild:
            substitute:
              app: 1.4.1
              mailer: 1.4.1
  title: Deploy refunds 2.0.0
  bad: [[clusters/production/flux/refunds.yaml, "app: 1.4.1", "app: 2.0.0"]]
  along: [[clusters/production/flux/refunds.yaml, "mailer: 1.4.1", "mailer: 2.0.0"]]

- service: stock
  summary: "Flux: image automation"
  further: true
  layouts: [overlay, flux]
  before:
    - [apps/stock/production/kustomization.yaml, 1.4.0, '1.4.1 # {"$imagepolicy": "flux-system:stock-stable:tag"}']
  title: Automated image update
  bad: [[apps/stock/production/kustomization.yaml, 1.4.1, 2.0.0]]
  beside: [[apps/stock/staging/kustomization.yaml, 1.4.0, 2.0.0]]
  mentions: stock-stable

- service: coupons
  summary: "Flux: new patch file"
  further: true
  layouts: [overlay, flux]
  title: Tune coupons
  bad:
    - [apps/coupons/production/kustomization.yaml, "patches:\n", "patches:\n- path: tuning.yaml\n"]
    - - apps/coupons/production/tuning.yaml
      - ""
      - |
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: coupons
        spec:
          template:
            spec:
              containers:
                - name: app
                  env: [{name: THREADS, value: auto}]
  after: [[apps/coupons/production/kustomization.yaml, "mailer\n  newTag: 1.4.0", "mailer\n  newTag: 1.5.0"]]

- service: wishlist
  summary: "Flux: values of a HelmRelease"
  further: true
  layouts: [release, flux]
  before: [[apps/wishlist/staging/release.yaml, 1.4.0, 2.0.0], [apps/wishlist/production/settings.yaml, 256Mi, 384Mi]]
  title: Promote wishlist
  bad: [[apps/wishlist/production/release.yaml, 1.4.0, 2.0.0]]

- service: returns
  summary: "Flux: valuesFrom a generated ConfigMap"
  further: true
  layouts: [release, flux]
  title: Save memory in all environments
  bad: [[apps/returns/production/settings.yaml, 256Mi, 16Mi]]
  beside: [[apps/returns/staging/settings.yaml, 256Mi, 16Mi]]

- service: loyalty
  summary: "Argo CD: a transformer"
  further: true
  layouts: [overlay, application]
  before:
    - [apps/loyalty/production/kustomization.yaml, "patches:", "transformers: [tag.yaml]\npatches:"]
    - - apps/loyalty/production/tag.yaml
      - ""
      - |
        apiVersion: builtin
        kind: ImageTagTransformer
        metadata: {name: tag}
        imageTag: {name: registry.test/loyalty, newTag: 1.7.1}
  title: Deploy loyalty 2.7.1
  bad: [[apps/loyalty/production/tag.yaml, 1.7.1, 2.7.1]]
  along: [[apps/loyalty/production/kustomization.yaml, "mailer\n  newTag: 1.4.0", "mailer\n  newTag: 1.5.0"]]

- service: vouchers
  summary: "Argo CD: source hydrator"
  layouts: [overlay, hydrated]
  before: [[apps/vouchers/production/resources.yaml, 256Mi, 384Mi]]
  title: Deploy vouchers 2.0.0
  bad: [[apps/vouchers/production/kustomization.yaml, 1.4.0, 2.0.0]]

- service: parcels
  summary: "Flux: replacements"
  further: true
  layouts: [overlay, flux]
  before:
    - - apps/parcels/production/kustomization.yaml
      - "patches:"
      - |-
        - name: release
          literals:
          - image=registry.test/parcels:1.8.1
        replacements:
        - source: {kind: ConfigMap, name: release, fieldPath: data.image}
          targets: [{select: {name: parcels}, fieldPaths: [spec.template.spec.containers.0.image]}]
        patches:
  title: Deploy parcels 2.8.1
  bad: [[apps/parcels/production/kustomization.yaml, 1.8.1, 2.8.1]]

- service: photos
  summary: "Flux: chartRef to an OCIRepository"
  further: true
  layouts: [chart-ref, flux]
  before: [[apps/photos/production/release.yaml, info, warn]]
  title: Update the chart of photos
  bad: [[apps/photos/production/source.yaml, 7.4.0, 8.0.0]]
  beside: [[apps/photos/staging/source.yaml, 7.4.0, 8.0.0]]

- service: videos
  summary: "Flux: chart from a HelmRepository"
  further: true
  layouts: [chart-repository, flux]
  title: Update the chart of videos
  bad: [[apps/videos/production/release.yaml, 7.4.0, 8.0.0]]

- service: surveys
  summary: "Flux: an upgrade that is rolled back"
  further: true
  layouts: [chart-repository, flux]
  title: Update the chart of surveys
  bad: [[apps/surveys/production/release.yaml, 7.4.0, 8.0.0]]
  twist: RolledBack

- service: stores
  summary: "Flux: ExternalArtifact, during its wait"
  further: true
  layouts: [overlay, flux-artifact]
  before: [[apps/stores/production/resources.yaml, 256Mi, 384Mi]]
  title: Deploy stores 2.0.0
  bad: [[apps/stores/production/kustomization.yaml, 1.4.0, 2.0.0]]
  beside: [[apps/stores/staging/kustomization.yaml, 1.4.0, 2.0.0]]

- service: tickets
  summary: "Flux: failed health check"
  further: true
  layouts: [overlay, flux]
  before: [[clusters/production/flux/tickets.yaml, "spec:\n", "spec:\n  wait: true\n  timeout: 30s\n"]]
  title: Save memory
  bad: [[apps/tickets/production/resources.yaml, 256Mi, 16Mi]]

- service: recipes
  summary: "Flux: Kustomization beside its app"
  further: true
  layouts: [chart-ref, flux-beside-app]
  title: Update the chart of recipes
  bad: [[apps/recipes/production/source.yaml, 7.4.0, 8.0.0]]

- service: prices
  summary: "Flux: substituteFrom a ConfigMap"
  further: true
  layouts: [overlay, flux, variables]
  before:
    - [apps/prices/production/kustomization.yaml, 1.4.0, "${app}"]
    - [apps/prices/production/kustomization.yaml, 1.4.0, "${mailer}"]
    - - clusters/production/flux/prices.yaml
      - "spec:\n"
      - "spec:\n  postBuild: {substituteFrom: [{kind: ConfigMap, name: versions}]}\n"
  title: Deploy prices 2.0.0
  bad: [[clusters/production/flux/versions.yaml, "app: 1.4.1", "app: 2.0.0"]]
  beside: [[clusters/staging/flux/versions.yaml, "app: 1.4.1", "app: 2.0.0"]]
  along: [[clusters/production/flux/versions.yaml, "mailer: 1.4.1", "mailer: 2.0.0"]]

- service: wallet
  summary: "Flux: generated Secret, with Recreate"
  further: true
  layouts: [manifest, secret, flux]
  before: [[apps/wallet/production/app.yaml, "value: info", "value: warn"]]
  title: Renew the login
  bad: [[apps/wallet/production/login.env, "8", many]]
  twist: OnlyNamed

- service: maps
  summary: "Flux: manifests from an OCIRepository"
  further: true
  layouts: [overlay, flux-oci]
  title: Deploy maps 2.0.0
  bad: [[apps/maps/production/kustomization.yaml, 1.4.0, 2.0.0]]
  mentions: OCIRepository maps, last built from release/prod@sha1
  twist: OnlyNamed

- service: banners
  summary: A person reverts first
  layouts: [manifest, application]
  title: Update banners
  bad: [[apps/banners/production/app.yaml, 1.4.0, 2.0.0]]
  twist: RevertedByPerson

- service: taxes
  summary: A later commit conflicts
  layouts: [manifest, application]
  title: Update taxes
  bad: [[apps/taxes/production/app.yaml, 1.4.0, 2.0.0]]
  twist: Conflict

- service: gifts
  summary: A direct fix under self-heal
  layouts: [manifest, application]
  title: Update gifts
  bad: [[apps/gifts/production/app.yaml, 1.4.0, 2.0.0]]
  after: [[apps/gifts/production/app.yaml, "Limit: 5", "Limit: 8"]]
  twist: DirectFix
