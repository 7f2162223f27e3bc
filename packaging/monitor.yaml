# Configuration of `gausskit monitor`. Copy it to /etc/gausskit/monitor.yaml, and validate it with
# `gausskit monitor --check`. docs/reference/monitor-file.md lists all keys.
clusters:
  - name: orders
    seeds: [db1:5432, db2:5432]   # the other members are discovered
    recover: false                # true enables automatic recovery
  - name: shop
    seeds: [my1:3306]

postgresql:
  user: postgres                  # pg_monitor is enough without recovery
  password: {file: /etc/gausskit/postgresql-password}
  osUser: postgres                # ssh login for rejoin, rebuild, start and stop
  programs: /usr/lib/postgresql/15/bin

mysql:
  user: gausskit
  password: {file: /etc/gausskit/mysql-password}

members:
  - {match: '^db\d+\.(\w+)\.', zone: $1}
  - {address: db4, promotion: never}

# hooks:
#   afterFailover:
#     - run: [/usr/local/bin/move-address]

# For three instances, give each the same file with its own name:
# name: mon1
# store:
#   embedded:
#     peers: [mon1=10.0.0.1, mon2=10.0.0.2, mon3=10.0.0.3]
#     secret: {file: /etc/gausskit/store-secret}
