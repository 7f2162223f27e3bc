// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package fenceagent

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Metadata is an agent's description of its options and actions.
type Metadata struct {
	Name       string      `xml:"name,attr"`
	Parameters []parameter `xml:"parameters>parameter"`
	Actions    []action    `xml:"actions>action"`
}

type parameter struct {
	Name       string `xml:"name,attr"`
	Required   bool   `xml:"required,attr"`
	Deprecated bool   `xml:"deprecated,attr"`
	Obsoletes  string `xml:"obsoletes,attr"` // the deprecated name of the same option
	Content    struct {
		Type    string `xml:"type,attr"`
		Default string `xml:"default,attr"`
		Choices []struct {
			Value string `xml:"value,attr"`
		} `xml:"option"`
	} `xml:"content"`
}

type action struct {
	Name      string `xml:"name,attr"`
	OnTarget  bool   `xml:"on_target,attr"`
	Automatic bool   `xml:"automatic,attr"`
}

// Describe asks the agent for its metadata. The agent does not contact the device.
func (d Device) Describe(ctx context.Context) (Metadata, error) {
	text, err := Device{Agent: d.Agent, Env: d.Env}.call(ctx, "metadata")
	if err != nil {
		return Metadata{}, err
	}
	var m Metadata
	if err := xml.Unmarshal(text, &m); err != nil {
		return Metadata{}, fmt.Errorf("cannot parse the metadata of %s: %w", filepath.Base(d.Agent), err)
	}
	return m, nil
}

// Has reports whether the agent has an option.
func (m Metadata) Has(option string) bool { return m.find(option) != nil }

func (m Metadata) offers(name string) bool {
	return slices.ContainsFunc(m.Actions, func(a action) bool { return a.Name == name })
}

// value returns a device's option, or else the agent's default.
func (m Metadata) value(d Device, option string) string {
	value, given := d.option(option)
	if p := m.find(option); p != nil && !given {
		return p.Content.Default
	}
	return value
}

// find returns nil for an unknown option.
func (m Metadata) find(option string) *parameter {
	for i, p := range m.Parameters {
		if canonical(p.Name) == canonical(option) {
			return &m.Parameters[i]
		}
	}
	return nil
}

// Validate checks that the agent can power a host off and confirm it, and that the device's options fit the agent.
// An agent ignores an option that it does not know. The result joins one error for each mistake.
func (m Metadata) Validate(d Device) error {
	if err := m.checkPowersOff(d); err != nil {
		return err
	}
	agent, values := filepath.Base(d.Agent), d.values()
	var errs []error
	given := map[string]bool{"action": true}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		p := m.find(name)
		if p == nil {
			errs = append(errs, fmt.Errorf("%s has no option %s; see its manual page", agent, name))
			continue
		}
		given[p.Name] = true
		if want := p.expected(values[name]); want != "" {
			errs = append(errs, fmt.Errorf("option %s of %s: want %s", name, agent, want))
		}
	}
	for _, p := range m.Parameters {
		needed := p.Required && !p.Deprecated && p.Content.Default == ""
		if needed && !given[p.Name] && !given[p.Obsoletes] {
			errs = append(errs, fmt.Errorf("%s needs the option %s", agent, p.Name))
		}
	}
	return errors.Join(errs...)
}

// expected describes the values of an option, or returns "" if the given value is one of them.
func (p *parameter) expected(value string) string {
	var choices []string
	switch p.Content.Type {
	case "integer", "second":
		if _, err := strconv.Atoi(value); err != nil {
			return "a whole number"
		}
	case "boolean":
		choices = []string{"1", "0", "true", "false", "yes", "no", "on", "off"}
	case "select":
		for _, c := range p.Content.Choices {
			choices = append(choices, c.Value)
		}
	}
	if slices.ContainsFunc(choices, func(c string) bool { return strings.EqualFold(c, value) }) {
		return ""
	}
	return strings.Join(choices, ", ")
}
