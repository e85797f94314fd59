# Problems of the sources, Kustomizations and HelmReleases of Flux.

- id: pending-release
  any: ["another operation"]
  advice: Roll back the pending revision of the Helm release.
  pt-BR:
    advice: Reverta a revisão pendente da release do Helm.
  matches:
    - "Helm upgrade failed: another operation (install/upgrade/rollback) is in progress"

- id: missing-path
  any: ["path not found"]
  advice: Correct spec.path, or add the folder to the source.
  pt-BR:
    advice: Corrija spec.path ou adicione a pasta à origem.
  matches:
    - "kustomization path not found: stat /tmp/kustomization-1/apps: no such file or directory"

- id: unknown-revision
  any: ["couldn't find remote ref"]
  advice: Correct spec.ref, or push the branch or tag.
  pt-BR:
    advice: Corrija spec.ref ou envie a branch ou a tag.
  matches:
    - "failed to checkout and determine revision: couldn't find remote ref \"refs/heads/release\""

- id: unready-dependency
  any: ["dependencynotready"]
  advice: Repair the object in spec.dependsOn that is not ready.
  pt-BR:
    advice: Repare o objeto de spec.dependsOn que não está pronto.
  matches:
    - "DependencyNotReady: dependency 'flux-system/infrastructure' is not ready"

- id: unhealthy-objects
  any: ["healthcheckfailed"]
  advice: Repair the objects that do not become ready.
  pt-BR:
    advice: Repare os objetos que não ficam prontos.
  matches:
    - "HealthCheckFailed: timeout waiting for: [Deployment/shop/web status: 'InProgress']"
