// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package clocks compares this host's wall clock with those of the cluster's other hosts.
//
// A [Reading] comes from the Date header of an HTTP response, so it needs no write to the store, and works with
// every release. It is an interval that contains the true offset. A slow network or an overloaded host widens
// that interval, and two clocks count as different only if their intervals prove it.
//
// [Judge] and [Outliers] are pure. A [Watch] collects their input.
package clocks
