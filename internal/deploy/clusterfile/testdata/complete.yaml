cluster: Orders
engine: opengauss
archive: server.tar.bz2
sshUser: admin
compatibility: pg
timing: balanced
tablespaces: [/data/ts1]
tls: {names: [db.example.com]}
hosts:
  - {name: m1, address: 10.0.0.11}
  - name: m2
    address: 10.0.0.12:15400
    ssh: ssh://db2:2222
    tags: {zone: b}
  - {name: w1, address: 10.0.0.13, witness: true}
server:
  access: []
  parameters: {pg_stat_statements.max: 100, shared_buffers: null}
backupRepository:
  location: s3://backups/production
  retention: 14d
  s3: {accessKey: {file: keys/access-key}, secretKey: {env: KEY}}
secondSite:
  cluster: south
  hosts: [{name: s1, address: 10.2.0.11}]
