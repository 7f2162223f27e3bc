// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package kubelab runs a real Kubernetes cluster on one Linux machine, for tests.
//
// [Start] starts etcd, the control plane, CoreDNS and four nodes, each with its own containerd,
// kubelet and kube-proxy. [Workers] are meant for the Pods under test. [ClientNode] is tainted, and
// is meant for operators and clients that a fault of a worker must not affect. With
// [Options.APIOnly] there are no nodes, and root is not needed. [Missing] reports absent
// prerequisites, and [ForTest] combines these steps.
//
// The cluster has its own network, mount and PID namespaces, and child cgroups. No link or route
// connects it to the host. The starting process relays one loopback port to the API server; all
// other traffic enters through [Lab.DialContext] or [Lab.Command]. Images, volumes and the data of
// etcd are in memory. When the starting process calls [Lab.Close] or dies, everything ends, and
// only the logs remain, under logs in the lab's directory.
//
// There is no registry: see [Lab.Import]. The storage classes are [LocalClass] and [SharedClass].
package kubelab
