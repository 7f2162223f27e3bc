// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// Fingerprint identifies a plan: two plans with the same fingerprint do the same work. The
// fingerprint is saved with a run's progress, so that the run cannot be resumed with a different
// plan. It is computed from the whole printed plan, including descriptions. To reword them without
// invalidating saved progress, set [Plan].Version.
func (p Plan) Fingerprint() string { return digest(p.print(true)) }

// BelongsTo reports whether the progress was saved for the given plan. Within one version of a
// program, the fingerprints must be equal, because only a description shows the inputs of a [Call].
// Between two versions, the descriptions other than the plan's name may differ.
func (p Progress) BelongsTo(plan Plan) bool {
	if p.Fingerprint == plan.Fingerprint() {
		return true
	}
	otherVersion := p.Outline != "" && p.Version != plan.Version
	return otherVersion && p.Outline == plan.outline()
}

// outline returns a fingerprint of the plan's name and its steps without their descriptions, or ""
// if the plan has no version. The hashed text is a stored format, and must never change.
func (p Plan) outline() string {
	if p.Version == "" {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%q\n", p.Name)
	for _, s := range p.Steps {
		fmt.Fprintf(&b, "step %q %q %q %d %t\n", s.Name, s.Host, s.Env, uint8(s.Again), s.Together)
		for _, c := range s.Before {
			fmt.Fprintln(&b, "before", outlineOf(c.Look))
		}
		for _, op := range s.Do {
			fmt.Fprintln(&b, "do", outlineOf(op))
		}
		for _, c := range s.After {
			fmt.Fprintln(&b, "after", outlineOf(c.Look))
		}
		for _, op := range s.Undo {
			fmt.Fprintln(&b, "undo", outlineOf(op))
		}
	}
	return digest(b.String())
}

// outlineOf returns the kind and the arguments of an operation or a condition.
func outlineOf(x fmt.Stringer) string {
	switch x := x.(type) {
	case Dir:
		return fmt.Sprintf("dir %q %o", x.Path, uint32(x.Perm))
	case File:
		return fmt.Sprintf("file %q %o %q %t", x.Path, uint32(x.Perm), x.Text, x.Replace)
	case Edit:
		return fmt.Sprintf("edit %q %q", x.Path, x.Shell)
	case Run:
		return fmt.Sprintf("run %q %v %q %q", x.Args, x.Exit, x.Secret, x.SecretOption)
	case Start:
		return fmt.Sprintf("start %q %q", x.Args, x.Log)
	case Exists:
		return fmt.Sprintf("exists %q", x.Path)
	case Missing:
		return fmt.Sprintf("missing %q", x.Path)
	case Prints:
		return fmt.Sprintf("prints %q %v %q %q", x.Args, x.Exit, x.Has, x.Lacks)
	case Ask, Consent:
		return "question"
	case Call, Holds:
		return "function"
	}
	return fmt.Sprintf("%q", x) // a pointer to one of the above
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}
