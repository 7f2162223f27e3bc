// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"strings"
)

// Rewording records that a description was reworded after a release. The Text field holds the new
// wording, which users see. The Released field holds the original wording, which [Plan.Fingerprint]
// uses, so that a run started by one version of a program can be resumed by another. It is needed only for
// progress that was saved without [Plan].Version.
//
// Both fields hold a phrase that may occur anywhere in a description. In a phrase, %s stands for
// text that both wordings share, such as the name of a cluster, and both phrases must have the same
// number of placeholders. Rewordings are applied in order, and each replaces the first occurrence
// of its phrase.
//
// The following texts count as descriptions: Plan.Name, Plan.Notes, Step.Why, questions to the
// operator, and the What field of [Check], [Call] and [Holds]. Step names, commands and files are
// not descriptions.
type Rewording struct{ Text, Released string }

const placeholder = "%s"

func (r Rewording) check() error {
	if strings.ReplaceAll(r.Text, placeholder, "") == "" || strings.Count(r.Text, placeholder) != strings.Count(r.Released, placeholder) {
		return fmt.Errorf("%q: Text must contain more than just placeholders, and must have the same number of placeholders as Released", r.Text)
	}
	return nil
}

// revert converts a description from its current wording back to the originally released wording.
func (r Rewording) revert(description string) string {
	if r.check() != nil {
		return description
	}
	released := strings.Split(r.Released, placeholder)
	var b strings.Builder
	rest := description
	for i, part := range strings.Split(r.Text, placeholder) {
		shared, after, found := strings.Cut(rest, part)
		if !found {
			return description
		}
		if part == "" && i > 0 { // a trailing placeholder matches the rest of the description
			shared, after = rest, ""
		}
		b.WriteString(shared + released[i])
		rest = after
	}
	return b.String() + rest
}

// wording lists the rewordings to revert when descriptions are printed. If it is empty,
// descriptions are printed in their current wording.
type wording []Rewording

func (w wording) of(description string) string {
	for _, r := range w {
		description = r.revert(description)
	}
	return description
}

// describe returns the text of an operation or a condition.
func (w wording) describe(x fmt.Stringer) string {
	switch x.(type) {
	case Call, Holds, Ask, Consent:
		return w.of(x.String())
	}
	return fmt.Sprint(x)
}
