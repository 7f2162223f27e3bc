// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package mutation plants bugs in the state machine, one at a time, so that a test can show that
// the simulator catches each of them.
//
// A [Mutation] replaces text in a source file. The tree is not modified: the faulty source is
// written to a separate directory and compiled with the go command's overlay, so the code under
// test needs no hooks. [BuildTogether] compiles all bugs into one program, with one active at a
// time, because building them separately takes longer than catching them.
//
// Most bugs must violate a rule within a few thousand random schedules. A bug that random schedules
// rarely trigger has a transcript instead ([Mutation].Play). The transcript normally passes; with
// the bug, it violates a rule or fails to settle.
//
// [Holes] lists the defects of other managers, with the planted bugs or reasons that cover each.
//
// A mutation whose old text is not found exactly once is an error, so the list cannot fall behind
// the source. Whether a mutation compiles is checked only by the test.
package mutation
