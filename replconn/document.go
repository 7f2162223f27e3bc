// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"slices"
	"strings"
)

// Document is a value together with the text it was parsed from. It reproduces that text byte for
// byte, and [Document.With] edits only the key=value pairs that change. The zero Document
// represents an empty string.
type Document struct {
	text  string
	value Value
	spans []span
}

// ParseDocument is like [Parse] but also keeps the text.
func ParseDocument(text string) (Document, error) {
	d := Document{text: text}
	p := parser{text: text, spans: &d.spans}
	d.value.Channels = p.parse()
	if len(p.problems) > 0 {
		return Document{text: text}, p.err()
	}
	return d, nil
}

// Value returns a copy of the parsed value.
func (d Document) Value() Value { return d.value.Clone() }

// String returns the text. Unedited parts are identical to the input.
func (d Document) String() string { return d.text }

// MarshalText implements [encoding.TextMarshaler] by returning the document's text.
func (d Document) MarshalText() ([]byte, error) { return []byte(d.text), nil }

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseDocument]. On
// an error d is unchanged.
func (d *Document) UnmarshalText(text []byte) error {
	got, err := ParseDocument(string(text))
	if err != nil {
		return err
	}
	*d = got
	return nil
}

// With returns a document whose value is v. Unchanged pairs keep their spelling, position and
// spacing. Changed pairs are updated in place, and new pairs are appended to their channel. If the
// number of channels changes, the text is replaced by the canonical form.
//
// The method returns an error if v fails [Value.Validate]. It never modifies d.
func (d Document) With(v Value) (Document, error) {
	if err := v.Validate(); err != nil {
		return Document{}, err
	}
	if v.Equal(d.value) {
		return d, nil
	}
	text := v.String()
	if n := len(v.Channels); n > 0 && n == len(d.value.Channels) {
		parts := strings.Split(d.text, ",") // Parse allows no comma inside a pair
		start := 0
		for i := range parts {
			end := start + len(parts[i])
			parts[i] = d.rewrite(i, start, end, v.Channels[i])
			start = end + 1
		}
		text = strings.Join(parts, ",")
	}
	got, err := ParseDocument(text)
	if err != nil || !got.value.Equal(v) {
		// The original formatting cannot be preserved, for example because the pairs in Extra were
		// reordered.
		return ParseDocument(v.String())
	}
	return got, nil
}

// rewrite returns the text of channel i, text[start:end], edited to match c.
func (d Document) rewrite(i, start, end int, c Channel) string {
	old, want := collect(d.value.Channels[i]), collect(c)
	var b strings.Builder
	at := start
	for _, s := range d.spans {
		if s.channel != i {
			continue
		}
		now, keep := want.get(s.key)
		was, had := old.get(s.key)
		switch {
		case keep && was == now, !keep && !had: // the pair is unchanged, or its value is equivalent to omitting it
			b.WriteString(d.text[at:s.valueTo])
		case keep:
			b.WriteString(d.text[at:s.valueAt] + now)
		default: // remove the pair and the spaces before it
			b.WriteString(strings.TrimRight(d.text[at:s.start], " "))
		}
		at = s.valueTo
	}
	tail := d.text[at:end]
	for _, p := range want {
		if !slices.ContainsFunc(d.spans, func(s span) bool { return s.channel == i && s.key == p.key }) {
			b.WriteString(" " + p.key + "=" + p.value)
		}
	}
	return b.String() + tail
}

type pair struct{ key, value string }

type pairList []pair

func collect(c Channel) (list pairList) {
	for k, v := range c.pairs() {
		list = append(list, pair{k, v})
	}
	return list
}

func (l pairList) get(key string) (string, bool) {
	for _, p := range l {
		if p.key == key {
			return p.value, true
		}
	}
	return "", false
}

// offset returns the position of a key's value, or -1 if the key is absent.
func (d Document) offset(channel int, key string) int {
	for _, s := range d.spans {
		if s.channel == channel && s.key == key {
			return s.valueAt
		}
	}
	return -1
}

// spelling returns the text of a key's value.
func (d Document) spelling(channel int, key string) string {
	for _, s := range d.spans {
		if s.channel == channel && s.key == key {
			return d.text[s.valueAt:s.valueTo]
		}
	}
	return ""
}
