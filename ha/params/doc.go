// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package params keeps the server parameters and pg_hba.conf rules of a whole cluster in the store.
// docs/operate/parameters.md describes the feature for operators.
//
// An [Editor] changes the values. [Editor.Plan] has every running member validate a change against
// its own server, and [Editor.Apply] stores the change and can restart the servers. An [Agent] runs
// beside each manager and configures that member's server; package ha/member starts one for you.
//
// A change that needs a restart goes to one member first, in a [Trial]. That member's agent releases
// the change to the others when its server runs with the new values, and rolls the change back if
// the server does not start. The program that made the change can therefore exit at any time.
// Rules and parameters that need only a reload do not wait for a restart that was not requested.
//
// The keys are under <cluster>/parameters/, where managers without an agent do not read or write.
package params
