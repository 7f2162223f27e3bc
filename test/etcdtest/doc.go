// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package etcdtest runs real etcd servers in the current process, for tests and demonstrations, and
// injects network faults.
//
// [Start] starts one server, and [StartCluster] starts several that elect a leader. Both can be
// stopped and restarted with their data. A [Proxy] in front of a server cuts, freezes or delays
// connections, or holds back responses.
//
// The package's tests run the dcs/etcd adapter against these servers.
//
// The server is ready for requests by the time Start returns. When Stop returns, all its goroutines
// have exited and its ports are free. It logs nothing by default.
//
// Durability is not guaranteed: for speed, data is not synced to disk. Elections take a tenth of
// etcd's default time.
package etcdtest
