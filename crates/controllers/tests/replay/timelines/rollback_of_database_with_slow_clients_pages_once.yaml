# A setting stops a database, and its rollback is approved. One client reconnects, one fails its
# probe for another minute, and one sits out its back-off. A fourth team releases meanwhile.
start:
  - {node: "pool-a-{1..2}"}
  - {deployment: storage/maria, image: "mariadb:11.4", startup: 20s, env: {INNODB_BUFFER_POOL_SIZE: 512M}}
  - {patch: Deployment/storage/maria, with: {spec: {strategy: {type: Recreate}}}}
  - {deployment: school/grades, env: {SPRING_DATASOURCE_URL: "jdbc:mariadb://maria.storage:8080/grades"}}
  - {deployment: "library/loans, canteen/menu", env: {DB_HOST: maria.storage.svc.cluster.local}}
  - {deployment: sports/fixtures, replicas: 2}
at 20s:
  - {rollout: storage/maria, env: {INNODB_BUFFER_POOL_SIZE: 512Q}}
  - {crash: storage/maria, revision: 2, lines: ["[ERROR] mariadbd: Error while setting value '512Q' to 'innodb_buffer_pool_size'"]}
at 24s:
  - {unready: school/grades, for: 3m}
  - log: school/grades
    every: 5s
    for: 2m10s
    lines: ["java.sql.SQLNonTransientConnectionException: Socket fail to connect to maria.storage:8080. Connection refused"]
  - crash: library/loans
    for: 2m10s
    lines: ["django.db.utils.OperationalError: (2002, \"Can't connect to server on 'maria.storage.svc.cluster.local' (115)\")"]
  - {unready: canteen/menu, for: 2m10s}
  - {log: canteen/menu, every: 3s, for: 2m10s, lines: ["Error: connect ECONNREFUSED maria.storage.svc.cluster.local:8080"]}
at 1m30s:
  - {rollout: sports/fixtures, image: "registry.example.com/fixtures:1.1"}
at 2m10s:
  - {approve: storage/maria}
end: 4m
expect:
  incidents:
    - {object: storage/maria, cause: ApplicationCrash}
  pages:
    - {object: storage/maria, at: 20s..2m}
  proposals:
    - {object: storage/maria}
