// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package omsitetest simulates two openGauss clusters in memory, for tests of programs that run the
// tasks of package sdr on sites of package omsite. It starts no process, and works inside
// testing/synctest, where the tasks' waits take no time.
//
//	pair := omsitetest.NewPair(omsitetest.Options{HasCM: true})
//	north, err := omsite.New(pair.Config(omsitetest.North))
//	south, err := omsite.New(pair.Config(omsitetest.South))
//	task, err := sdr.Start(north, south)
//
// The sites and their tasks are the real ones. Only the executor is replaced, by one that imitates
// gs_ctl, gs_guc, gsql, cm_ctl, dsscmd and the machines' files.
//
// # Not promised
//
// The executor knows only the commands of package omsite, and returns an error for any other.
// Replication is instantaneous, unless [Pair.PauseReplication] stops it.
// CM does not fail over within a site. No storage array is simulated.
package omsitetest
