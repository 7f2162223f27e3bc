// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package server implements the gaussdb process of the simulated openGauss.
//
// One goroutine, the postmaster, changes the server's role. It handles signals, requests and the
// reports of senders and receivers, one at a time. Every connection has its own goroutine, and all
// of them exit before Run returns.
//
// The WAL (package xlog) and the files of package datadir are on disk. The tables (package table)
// are in memory and are rebuilt from the WAL.
package server
