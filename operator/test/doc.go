// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package test runs the operator on a real Kubernetes cluster with three nodes, and compares the data
// with what clients were told. The tests run in the network of that cluster. See "make kubernetes".
//
// The scenarios cover the faults that users of other operators report most:
//
//	a cut-off primary accepts writes                        CutOffNode
//	a cut-off primary keeps its traffic                     CutOffNode
//	a failover waits until Kubernetes gives up on a node    KilledNode, TestOutages
//	a failover stalls or is undone                          TestRandom
//	an outage of the API server stops writes                APIOutage, also in TestSingleMember
//	a rollout stops the primary before a switchover         Resources, TestImages
//	the disruption budget blocks a drain                    Drain
//	a full volume blocks its own expansion                  FullVolume
//	volumes do not grow by themselves                       GrowVolumes
//	a former primary does not rejoin                        KilledNode, CutOffNode
//	there is no restore under the same name                 TestManual
//	a recreated resource starts empty                       Recreate, TestManual
//	fsGroup invalidates the data directory                  TestManual
//	passwords do not follow their Secrets                   Passwords
//	an upgrade of the operator breaks logins                TestOwnSettings
package test
