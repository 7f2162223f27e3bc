// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

func (e *Engine) NoteStart()           { e.noteStart() }
func (e *Engine) StartFailure() string { return e.startFailure() }
