# Problems of the Applications of Argo CD.

- id: missing-path
  any: ["path does not exist"]
  advice: Correct spec.source.path, or add the folder to the repository.
  pt-BR:
    advice: Corrija spec.source.path ou adicione a pasta ao repositório.
  matches:
    - "Manifest generation error (cached): apps/shop: app path does not exist"

- id: unknown-revision
  any: ["unable to resolve"]
  advice: Correct spec.source.targetRevision, or push the branch or tag.
  pt-BR:
    advice: Corrija spec.source.targetRevision ou envie a branch ou a tag.
  matches:
    - "Unable to resolve 'release-2' to a commit SHA"

- id: outside-project
  any: ["not permitted in project"]
  advice: >-
    Correct the Application. Allow the source, destination or kind in the AppProject only if the
    project is meant to have it.
  pt-BR:
    advice: >-
      Corrija a Application. Permita a origem, o destino ou o tipo no AppProject somente se o
      projeto deve tê-lo.
  matches:
    - "application repo https://git.example.com/shop.git is not permitted in project 'team'"

- id: immutable-field
  any: ["field is immutable"]
  advice: >-
    Revert the change to the immutable field. A sync with both Replace and Force deletes and
    recreates the object, which can lose its data.
  pt-BR:
    advice: >-
      Reverta a alteração do campo imutável. Sincronizar com Replace e Force juntos exclui o objeto
      e o cria de novo, o que pode perder seus dados.
  matches:
    - 'Deployment.apps "shop" is invalid: spec.selector: Invalid value: field is immutable'

- id: unhealthy-objects
  any: ["health is"]
  advice: Fix the Application's unhealthy resources.
  pt-BR:
    advice: Repare os objetos da Application que não estão saudáveis.
  matches:
    - "health is Degraded"
