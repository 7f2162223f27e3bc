// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"strings"

	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/internal/message/spell"
)

type jsonKind uint8

const (
	jsonNone jsonKind = iota
	jsonScalar
	jsonObject
	jsonList
)

func (k jsonKind) String() string {
	return [...]string{"nothing", "a string or number", "an object in {}", "a list in []"}[k]
}

// jsonNode is a JSON value with its offset. encoding/json reports offsets only for errors.
type jsonNode struct {
	kind jsonKind
	at   int
	text string // text of a scalar; empty for null
	keys []string
	list []jsonNode // the values of an object, or the elements of an array
}

func (n jsonNode) value(field string) value { return value{field, n.text, n.at} }

// get finds a key, ignoring case. As in the tools, the last occurrence wins.
func (n jsonNode) get(key string) (found jsonNode) {
	for i, k := range n.keys {
		if strings.EqualFold(tidy(k), key) {
			found = n.list[i]
		}
	}
	return found
}

// near suggests an existing key that may be a misspelling of the missing one.
func (n jsonNode) near(key string) string {
	if k := spell.Nearest(key, n.keys); k != "" {
		return "use " + key + " instead of " + k
	}
	return ""
}

// maxDepth limits JSON nesting, including in the values of ignored keys. No valid cluster
// description is nested this deeply.
const maxDepth = 64

var errDeep = errors.New("nested too deeply")

// Patterns for comments and trailing commas, which users often add although JSON does not allow
// them.
var (
	comments  = regexp.MustCompile("(?m)^[ \t]*(//|#|```).*$") // read-only
	lastComma = regexp.MustCompile(`,(\s*[}\]])`)              // read-only
)

// json parses the text as JSON. If that fails, it retries after removing comments, trailing commas
// and typographic characters.
func (r *reading) json() (jsonNode, bool) {
	root, at, err := parseJSON(r.text)
	if err != nil {
		// The cleanup preserves lines and columns, so error positions still refer to the original
		// text.
		typed := lastComma.ReplaceAllString(comments.ReplaceAllString(plaintext.Typed(r.text), ""), " $1")
		if repaired, _, again := parseJSON(typed); again == nil {
			r.text = typed
			return repaired, true
		}
		r.add(value{at: at}, "invalid JSON: "+err.Error(), "the mistake may be before this position")
		return root, false
	}
	return root, true
}

func parseJSON(text string) (root jsonNode, at int, err error) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	root, err = readJSON(d, text, 0)
	if err == nil {
		if _, err = d.Token(); errors.Is(err, io.EOF) {
			return root, 0, nil
		}
		at = skipTo(text, int(d.InputOffset()))
		return root, at, errors.New("unexpected text after the top-level value")
	}
	at = int(d.InputOffset())
	var syntax *json.SyntaxError
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		at, err = len(text), errors.New("unexpected end of input")
	case errors.As(err, &syntax):
		at = max(at, int(syntax.Offset)-1)
	}
	return root, min(at, len(text)), err
}

// skipTo returns the offset of the next value.
func skipTo(text string, at int) int {
	return len(text) - len(strings.TrimLeft(text[at:], " \t\r\n,:"))
}

func readJSON(d *json.Decoder, text string, depth int) (n jsonNode, err error) {
	if depth > maxDepth {
		return n, errDeep
	}
	n.at = skipTo(text, int(d.InputOffset()))
	token, err := d.Token()
	if err != nil {
		return n, err
	}
	switch t := token.(type) {
	case json.Delim:
		n.kind = jsonList
		if t == '{' {
			n.kind = jsonObject
		}
		for d.More() {
			if n.kind == jsonObject {
				key, err := d.Token()
				if err != nil {
					return n, err
				}
				name, _ := key.(string)
				n.keys = append(n.keys, name)
			}
			v, err := readJSON(d, text, depth+1)
			if err != nil {
				return n, err
			}
			n.list = append(n.list, v)
		}
		_, err = d.Token()
		return n, err
	case string:
		n.text = t
	case json.Number:
		n.text = t.String()
	case bool:
		n.text = map[bool]string{true: "true", false: "false"}[t]
	}
	n.kind = jsonScalar
	return n, nil
}
