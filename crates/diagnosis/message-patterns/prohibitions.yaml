# Plain prohibitions in the notes of people. Before the search, "n't" becomes " not", and hyphens
# become spaces. Do not add a phrase for a note that was missed: any new note is a remark.

- id: undo
  class: Undo
  any:
    - "*not roll back"
    - "*not rollback"
    - "*not be rolled back"
    - "*not revert"
    - "*not be reverted"
    - "*not downgrade"
    - "*not undo"
    - never roll back
    - no rollback
    - irreversible
    - não reverter
    - não reverta
  matches:
    - We cannot roll back
    - DO NOT ROLLBACK
    - This release should not be rolled back
    - Do not revert before Monday
    - The key change cannot be reverted
    - You must not downgrade the store
    - Please do not undo this
    - Never roll back this service
    - New schema, no rollback
    - The conversion is irreversible
    - Não reverter
    - NÃO REVERTA esta versão
  misses:
    - Remove the old legal page
    - Roll back if the errors rise

- id: start
  class: Start
  any: [do not scale up, do not start, do not resume, do not uncordon]
  matches:
    - Do not scale up before Monday
    - Do not start until the copy is complete
    - Do not resume, the partner is offline
    - Bad memory, do not uncordon
  misses:
    - The worker does not start without its queue

- id: restart
  class: Restart
  any: [do not restart, "*not be restarted", never restart, não reiniciar]
  matches:
    - Do not restart during the count
    - The broker must not be restarted
    - Never restart both at once
    - Não reiniciar
  misses:
    - Restart after each change of the certificate
