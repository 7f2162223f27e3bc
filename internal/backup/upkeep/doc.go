// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package upkeep holds the jobs with which a manager looks after the backups: it configures the archiving, takes and verifies
// backups when they are due, expires the old ones, computes the recovery point, and raises the alarms.
//
// [Manager.Jobs] lists them. The functions in decide.go are pure, as are the rules that they apply from package repository.
package upkeep
