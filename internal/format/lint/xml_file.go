// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"encoding/xml"
	"errors"
	"io"
	"regexp"
	"strings"

	"github.com/gausskit/gausskit/internal/format/plaintext"
)

// element is an element of an XML file. Unlike package gssdr, which reads what it can, this reader is as
// strict as OM's: names are case-sensitive, and the file must be well-formed UTF-8.
type element struct {
	tag      string
	attrs    map[string]string
	line     int
	children []*element
}

// named returns the children with a tag.
func (e *element) named(tag string) (all []*element) {
	for _, child := range e.children {
		if child.tag == tag {
			all = append(all, child)
		}
	}
	return all
}

// xmlFault is the reason why a file is not XML that OM reads.
type xmlFault struct {
	line      int
	what, fix string
}

const (
	saveAsUTF8 = "save the file as UTF-8"
	xmlValue   = `\s*=\s*("[\w.-]*"|'[\w.-]*')`
	correctXML = "correct the XML syntax"
)

var (
	xmlDeclaration = regexp.MustCompile(`^<\?xml\s+version` + xmlValue + `(\s+encoding` + xmlValue + `)?(\s+standalone` + xmlValue + `)?\s*\?>`) // read-only
	wideEncoding   = regexp.MustCompile(`(?i)encoding\s*=\s*["'](gb[\w-]*|big5|utf-?(16|32)\w*)["']`)                                            // read-only
	documentType   = regexp.MustCompile(`<!(DOCTYPE|ENTITY)`)                                                                                    // read-only
	startTag       = regexp.MustCompile(`^<[^\s/>]+(\s+[^\s=]+\s*=\s*("[^"]*"|'[^']*'))*\s*/?>$`)                                                // read-only
)

// readXML returns the root element of a file.
func readXML(raw []byte) (*element, *xmlFault) {
	text := strings.TrimPrefix(string(raw), "\ufeff")
	if decoded, _ := plaintext.Decode(raw); decoded != text {
		return nil, &xmlFault{0, "the file is in UTF-16", saveAsUTF8}
	}
	if line, _, found := plaintext.Bad(text); found {
		return nil, &xmlFault{line, "the text is not UTF-8", saveAsUTF8}
	}
	if at := documentType.FindStringIndex(text); at != nil {
		line, _ := plaintext.Position(text, at[0])
		return nil, &xmlFault{line, "the file declares a document type or an entity", "remove the declaration"}
	}
	declaration := xmlDeclaration.FindString(text)
	if declaration == "" && strings.HasPrefix(text, "<?xml ") {
		return nil, &xmlFault{1, "the XML declaration is invalid", `write <?xml version="1.0" encoding="UTF-8"?>`}
	}
	if m := wideEncoding.FindStringSubmatch(declaration); m != nil {
		return nil, &xmlFault{1, "the file declares the encoding " + m[1], `write encoding="UTF-8"`}
	}
	text = strings.Repeat("\n", strings.Count(declaration, "\n")) + text[len(declaration):]
	root, fault := readElements(text)
	if fault != nil {
		if _, again := readElements(plaintext.Typed(text)); again == nil {
			fault.fix = "retype the line with ASCII quotes and spaces"
		}
	}
	return root, fault
}

// readElements parses XML that has no declaration. It adds the rules that encoding/xml does not check.
func readElements(text string) (*element, *xmlFault) {
	d := xml.NewDecoder(strings.NewReader(text))
	document := &element{}
	open := []*element{document}
	for {
		start := d.InputOffset()
		line, _ := d.InputPos()
		token, err := d.Token()
		if errors.Is(err, io.EOF) && len(document.children) == 1 {
			return document.children[0], nil
		}
		if syntax, ok := errors.AsType[*xml.SyntaxError](err); ok {
			return nil, &xmlFault{syntax.Line, "invalid XML: " + syntax.Msg, correctXML}
		}
		source, parent := text[start:d.InputOffset()], open[len(open)-1]
		if strings.HasPrefix(strings.ToLower(source), "<?xml ") {
			return nil, &xmlFault{line, "the XML declaration is not at the start of the file", "remove everything before it, including spaces"}
		}
		if err != nil {
			return nil, &xmlFault{0, "the file does not have exactly one root element", "enclose CLUSTER and DEVICELIST in ROOT"}
		}
		switch t := token.(type) {
		case xml.StartElement:
			e := newElement(t, line)
			if len(e.attrs) < len(t.Attr) || !startTag.MatchString(source) {
				return nil, &xmlFault{line, "an attribute is repeated, or has no space before it", correctXML}
			}
			parent.children = append(parent.children, e)
			open = append(open, e)
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.Directive:
			return nil, &xmlFault{line, "invalid XML: " + quote(source), "write a comment as <!-- text -->"}
		case xml.CharData:
			if parent == document && strings.Trim(source, " \t\r\n") != "" {
				return nil, &xmlFault{line, "the text " + quote(strings.TrimSpace(source)) + " is outside the root element", "remove it"}
			}
		}
	}
}

func newElement(t xml.StartElement, line int) *element {
	e := &element{tag: t.Name.Local, attrs: map[string]string{}, line: line}
	for _, a := range t.Attr {
		e.attrs[join(":", a.Name.Space, a.Name.Local)] = strings.NewReplacer("\n", " ", "\t", " ").Replace(a.Value)
	}
	return e
}
