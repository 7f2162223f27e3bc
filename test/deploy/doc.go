// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package deploy tests "gausskit apply" on bare hosts. Each host is a container that boots Debian with systemd and
// sshd, and has no access to the internet.
//
// The tests need root, systemd-nspawn, debootstrap and ssh. The first run builds the hosts' image in
// /var/cache/gausskit. Those on openGauss also need GAUSSHOME, or an archive in GAUSSKIT_ARCHIVE.
//
//	go test -C test -tags long -v -timeout 0 ./deploy
package deploy
