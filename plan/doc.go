// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package plan describes work on several machines as data: steps that can be reviewed before they
// run, interrupted at any point, and resumed by another process.
//
// A [Step] has a name, preconditions, operations, postconditions that prove it is done, and
// operations that undo it. A [Plan] is a list of steps:
//
//   - [Plan.String] prints the plan, and [Plan.Shell] turns it into an
//     equivalent shell script.
//   - [Runner.DryRun] inspects the machines and reports what each step would
//     find, without changing anything.
//   - [Runner.Run] runs the plan. Progress is saved durably in a [Store] before
//     and after each step, so another process with the same plan and store can
//     resume it, regardless of how the first process ended.
//   - [Runner.Undo] undoes the steps in reverse order.
//
// All work on machines goes through the one-method interface [Executor]. [Local] runs programs on
// this machine, and [SSH] runs them on others. Steps run sequentially, except that steps marked
// [Step].Together can run concurrently, up to [Runner].Parallel at a time.
//
// # Requirements for steps
//
// The hard case in resuming is a step that was started but whose outcome is unknown. Run first
// evaluates the step's After checks, waiting up to Check.Within. If they pass, the step is done.
// Otherwise [Step.Again] decides whether to repeat the step (always safe for [Dir], [File] and
// [Edit]), to undo it first, or to ask the operator. The After checks must therefore not pass until
// the step has done its work, and the Before checks must still pass when the step is repeated.
//
// Progress is saved with [Plan.Fingerprint], which covers the printed plan. Set [Plan].Version, so
// that a later version of your program can reword descriptions and still resume that progress.
//
// # Secrets
//
// A plan contains only the names of secrets. [Runner.Secret] supplies the value, which is passed to
// a program on standard input, or in a file that only the user can read and that is removed when
// the program exits. The value never appears in an argument list, environment, record, report or
// printed plan. The shell script reads it from a file that the operator names.
//
// # Not promised
//
// The package does not supervise a program launched by [Start], and does not detect conflicts
// between two plans. Checks rely on the output and exit status of programs, even if a program
// reports something false.
package plan
