cluster: orders
name: m1
address: 10.0.0.11:5432
dataDir: /var/lib/gausskit/m1
engine: postgresql
witness: false
shadow: false

store:
  endpoints: [https://10.0.0.1:2379, https://10.0.0.2:2379, https://10.0.0.3:2379]
  prefix: /gausskit
  user: orders
  password: {file: /etc/gausskit/etcd-password}
  tls:
    ca: /etc/gausskit/etcd-ca.pem
    cert: /etc/gausskit/m1.pem
    key: /etc/gausskit/m1.key
    serverName: etcd.example.com
  # Or, instead of endpoints, user and password:
  # embedded:
  #   peers: [m1=10.0.0.11, m2=10.0.0.12, m3=10.0.0.13]
  #   secret: {file: /etc/gausskit/store-secret}    # unless tls is set
  #   acceptedSecret: {file: /etc/gausskit/store-secret-2}    # while the secret is changed
  #   dir: /var/lib/gausskit/m1.store
  #   listen: 10.0.0.11
  #   electionTimeout: 500ms

replication:
  user: gausskit
  password: {file: /etc/gausskit/replication-password}
  networks: [10.0.0.0/24]
  params: {sslmode: verify-full, sslrootcert: /etc/gausskit/db-ca.pem, sslcert: /etc/gausskit/replication.pem, sslkey: /etc/gausskit/replication.key}
  clientCert: verify-full

# Or, instead of your own certificates in replication, server and http:
# tls:
#   authority: /etc/gausskit/secrets/authority.pem
#   ca: /etc/gausskit/cluster-ca.crt
#   optional: false
#   names: [orders.example.com]
#   lifetime: 8760h

server:
  listen: "*"
  parameters:
    shared_buffers: 8GB
    max_connections: 300
    ssl: on
    ssl_ca_file: /etc/gausskit/db-ca.pem
  access:
    - hostssl orders app 10.0.0.0/8 scram-sha-256
    - hostssl all admins 10.1.0.0/16 scram-sha-256
  allowFromCluster: [archive_command]
  env:
    AWS_SECRET_ACCESS_KEY: {file: /etc/gausskit/s3-key}
  osUser: postgres
  programs: /usr/lib/postgresql/17/bin
  upgradePrograms: /usr/lib/postgresql/18/bin
  runDir: /var/lib/gausskit/m1.run
  superuser: postgres
  copy: {run: [/usr/bin/pgbackrest, --stanza=orders, --type=standby, restore], limit: 6h}
  afterCopy: {run: [/usr/local/bin/adapt-configuration], limit: 1m}
  copyInPlace: false
  prewarmRate: 16 MiB
  savedWal: {dir: /var/lib/gausskit/saved-wal, maxSize: 2 GiB, keep: 3}
  keepStandby: false
  writeProbe: handOver

tags:
  preferred: false
  priority: 10
  neverPromote: false
  neverSync: false
  zone: a

settings:                            # when the cluster is new
  ttl: 5s
  durability: {k: 1, quorum: true}

backup: {run: [/usr/bin/pgbackrest, --stanza=orders, backup]}
backupSchedule: "30 2 * * *"         # in UTC
backupVerify: {dir: /var/tmp, walCommand: "pgbackrest --stanza=orders archive-get %f %p"}

setup:                               # when the database is new
  create: true                       # although server.copy is set
  reconcile: true                    # keep the roles and databases as listed
  existing: false
  initOptions: [--locale=C.UTF-8, --data-checksums]
  roles:
    - name: admins
      options: [nologin, createdb]
    - name: app
      password: {file: /etc/gausskit/app-password}
      memberOf: [admins]
      notMemberOf: [pg_read_all_data]
  databases:
    - name: orders
      owner: app
      extensions: [pg_stat_statements]
  program: {run: [/usr/local/bin/make-tables], limit: 10m}

partner:                             # the cluster at the other site
  cluster: orders-b
  store:
    endpoints: [https://10.2.0.1:2379]
    user: orders
    password: {file: /etc/gausskit/etcd-b-password}
    tls: {ca: /etc/gausskit/etcd-b-ca.pem}
  rpo: 30s
  rpoBytes: 64MB
  rto: 5m

publishPrimary: true
hooks:
  writes: {run: [/usr/share/gausskit/gausskit-vip, 10.0.0.100, eth0]}
  promote: {run: [/usr/local/bin/may-promote], limit: 10s}
  switchover: {run: [/usr/local/bin/may-switch], limit: 10s}
  changed: {run: [/usr/local/bin/tell-dns], limit: 1m}

watchdog:
  mode: automatic
  device: /dev/watchdog

fence:
  agent: fence_ipmilan
  options: {lanplus: 1, username: fence, power_wait: 0}
  secrets: {password: {file: /etc/gausskit/fence-password}}
  timeout: 15s
  hosts:
    - {member: m1, options: {ip: 10.0.1.11}}
    - {member: m2, options: {ip: 10.0.1.12}}
    - member: m3
      agent: fence_ilo5
      options: {ip: 10.0.1.13}
      secrets: {password: {file: /etc/gausskit/fence-password-m3}}

http:
  listen: :8008
  cert: /etc/gausskit/m1.pem
  key: /etc/gausskit/m1.key
  ca: /etc/gausskit/members-ca.pem
  clientCA: /etc/gausskit/people-ca.pem
  clients:
    - name: anna
      certificate: anna@example.com
    - name: dashboard
      token: {file: /etc/gausskit/dashboard-token}
      readOnly: true
  openRead: false
  hosts: [m1.db.example.com]
  tags: {noloadbalance: "false"}

log:
  level: info
  format: json
  file: /var/log/gausskit/m1.log
  server: true

watch: true
stopLimit: 1m
drainTimeout: 2s
certificateWarning: 14d
disk: {warning: 15%, critical: 5%}
