# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
#
# A sample for /etc/gausskit/member.yaml. "gausskit init" writes such a file, and generates its
# secrets. Only name and address differ between the hosts. docs/reference/member-file.md describes all keys.
cluster: orders
name: m1
address: 10.0.0.11:5432
dataDir: /var/lib/gausskit/data
store:
  embedded: {peers: [m1=10.0.0.11, m2=10.0.0.12, m3=10.0.0.13]}
replication:
  password: {file: /etc/gausskit/secrets/replication-password}    # at least 16 characters
server:
  access:    # pg_hba.conf rules for clients
    - host all app samenet scram-sha-256
http:
  clients:    # the status page and the API ask for this token
    - {name: admin, token: {file: /etc/gausskit/secrets/admin-token}}
settings:    # once the cluster exists, change these with gausskit edit-config
  durability: {k: 1, quorum: true}    # each commit waits for one standby
setup:    # applies only when the database is created
  roles: [{name: app, password: {file: /etc/gausskit/secrets/app-password}}]
  databases: [{name: orders, owner: app}]
