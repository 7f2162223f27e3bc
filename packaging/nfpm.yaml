# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
#
# The contents of the Debian and RPM packages, which "make packages" builds. Paths are relative to
# the staging directory of packaging/build.
name: gausskit
arch: ${ARCH}
version: ${VERSION}
maintainer: The gausskit Authors
homepage: https://github.com/gausskit/gausskit
license: Apache-2.0
section: database
description: |
  High availability for openGauss and PostgreSQL
  Runs a member of a cluster next to each database server, and monitors
  and controls clusters from the command line.
contents:
  - {src: gausskit, dst: /usr/bin/gausskit, file_info: {mode: 0755}}
  - {src: packaging/systemd/gausskit-member.service, dst: /usr/lib/systemd/system/gausskit-member.service}
  - {src: packaging/systemd/gausskit-monitor.service, dst: /usr/lib/systemd/system/gausskit-monitor.service}
  - {src: packaging/systemd/gausskit-proxy.service, dst: /usr/lib/systemd/system/gausskit-proxy.service}
  - {src: packaging/systemd/gausskit-stop, dst: /usr/share/gausskit/gausskit-stop, file_info: {mode: 0755}}
  - {src: contrib/vip/gausskit-vip, dst: /usr/share/gausskit/gausskit-vip, file_info: {mode: 0755}}
  - {src: contrib/pgbouncer/gausskit-paused, dst: /usr/share/gausskit/gausskit-paused, file_info: {mode: 0755}}
  # The member's user must be able to read the secrets here, and this package does not create that
  # user.
  - {dst: /etc/gausskit, type: dir, file_info: {mode: 0755}}
  - {src: man/*.1, dst: /usr/share/man/man1/}
  - {src: completion, dst: /usr/share/bash-completion/completions/gausskit}
  - {src: doc, dst: /usr/share/doc/gausskit, type: tree}
scripts:
  postinstall: packaging/postinstall
  postremove: packaging/postremove
# PostgreSQL is only suggested, because a host may run openGauss, a proxy or a witness instead.
overrides:
  deb: {suggests: [postgresql, pgbackrest, rclone, etcd-client]}
  rpm: {suggests: [postgresql-server, pgbackrest, rclone, etcd]}
