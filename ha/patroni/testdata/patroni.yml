scope: Orders.EU
namespace: /service/
name: pg1.example.com
log: {level: WARNING, dir: /var/log/patroni, file_num: 4}
restapi:
  listen: 0.0.0.0:8008
  connect_address: pg1.example.com:8008
  authentication: {username: admin, password: secret-of-api}
etcd3:
  hosts: 10.0.0.1:2379, 10.0.0.2, [fd00::3]:2379
  protocol: https
  cacert: /etc/ssl/etcd-ca.pem
  username: orders
  password: secret-of-etcd
bootstrap:
  dcs: {ttl: 99}
postgresql:
  listen: 127.0.0.1,10.0.0.11:5433
  connect_address: 10.0.0.11:5433
  data_dir: /var/lib/postgresql/15/orders/
  bin_dir: /usr/lib/postgresql/15/bin
  authentication:
    superuser: &login {username: postgres, password: secret-of-superuser, sslmode: verify-ca}
    replication: {<<: *login, username: replicator, password: secret-of-replication}
  callbacks: {on_role_change: /usr/local/bin/move-vip}
  pre_promote: /usr/local/bin/fence --all
  recovery_conf: {restore_command: 'pgbackrest archive-get %f "%p"', recovery_target_timeline: latest}
  parameters:
    max_connections: 50
    Work_Mem: 8MB
    log_file_mode: 0640
    log_line_prefix: '%m [%p] '
    auto_explain.log_analyze: on
    unix_socket_directories: /var/run/postgresql
watchdog: {mode: required}
tags: {nofailover: false, nosync: yes, noloadbalance: True, failover_priority: 3, rack: r7}
