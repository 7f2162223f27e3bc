// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package fenceagent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/host/command"
)

// Device is the power switch of one host. Pass it through [Metadata.Prepare] before you rely on its answers.
type Device struct {
	Agent   string            // the absolute path of the agent
	Options map[string]string // by the names in the agent's metadata
	Secrets map[string]string // options whose values appear in no error
	Env     []string          // the agent's whole environment, as name=value
}

// Path returns the path of an agent that is given by its name or its absolute path.
func Path(agent string) string {
	if filepath.IsAbs(agent) {
		return agent
	}
	return filepath.Join("/usr/sbin", agent)
}

// values returns the options together with the secrets.
func (d Device) values() map[string]string {
	all := map[string]string{}
	maps.Copy(all, d.Options)
	maps.Copy(all, d.Secrets)
	return all
}

func (d Device) option(wanted string) (value string, given bool) {
	for name, value := range d.values() {
		if canonical(name) == wanted {
			return value, true
		}
	}
	return "", false
}

// canonical returns the usual spelling of an option. Agents take - and _ for the same character.
func canonical(option string) string { return strings.ReplaceAll(option, "-", "_") }

// IsOn reports whether the host has power. An error means that this is unknown.
func (d Device) IsOn(ctx context.Context) (bool, error) {
	const statusOff = 2
	_, err := d.call(ctx, "status")
	if exit, ok := errors.AsType[*command.ExitError](err); ok && exit.Code == statusOff {
		return false, nil
	}
	return err == nil, err
}

// Off powers the host off. It returns nil only if a separate query then reports that the host is off, because some
// agents succeed as soon as the device has accepted the request. After an error, the host may still lose power later.
func (d Device) Off(ctx context.Context) error {
	if _, err := d.call(ctx, "off"); err != nil {
		return err
	}
	on, err := d.IsOn(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("cannot confirm the power-off: %w", err)
	case on:
		return fmt.Errorf("%s reported a successful power-off, but the host is still on", filepath.Base(d.Agent))
	}
	return nil
}

// call runs an action, and returns the agent's standard output.
func (d Device) call(ctx context.Context, action string) ([]byte, error) {
	input, err := d.input(action)
	var out command.Output
	if err == nil {
		out, err = command.Cmd{Path: d.Agent, Env: d.Env, Stdin: input}.Run(ctx)
	}
	switch reason := d.reason(out.Stderr); {
	case err == nil:
		return out.Stdout, nil
	case ctx.Err() != nil:
		err = fmt.Errorf("%s: %w", filepath.Base(d.Agent), context.Cause(ctx))
	case reason != "":
		err = fmt.Errorf("%w: %s", err, reason)
	}
	return nil, fmt.Errorf("action %s: %w", action, err)
}

func (d Device) input(action string) ([]byte, error) {
	var text []byte
	for _, options := range []map[string]string{d.Options, d.Secrets} {
		for _, name := range slices.Sorted(maps.Keys(options)) {
			value := options[name]
			if err := CheckOption(name, value); err != nil {
				return nil, fmt.Errorf("option %q: %w", name, err)
			}
			// The agents' library removes trailing spaces, and then one pair of quotes.
			if value != strings.TrimSpace(value) || strings.HasPrefix(value, `"`) {
				value = `"` + value + `"`
			}
			text = fmt.Appendf(text, "%s=%s\n", name, value)
		}
	}
	return fmt.Appendf(text, "action=%s\n", action), nil
}

var optionName = regexp.MustCompile(`^\w[\w-]*$`) // read-only

// CheckOption returns an error if an option cannot be passed to any agent. The error does not contain the value.
func CheckOption(name, value string) error {
	switch {
	case !optionName.MatchString(name):
		return errors.New("want a name of letters, digits, _ and -")
	case slices.Contains([]string{"action", "option", "help", "version"}, name):
		return errors.New("not allowed, because the manager chooses the action")
	case name == "delay":
		return errors.New("not allowed, because the managers decide which host waits")
	case strings.ContainsAny(value, "\n\r\x00"):
		return errors.New("the value contains a line break or a NUL byte")
	}
	return nil
}

// logPrefix matches the time and level with which the agents' library begins a message.
var logPrefix = regexp.MustCompile(`^[\d-]+ [\d:,]+ [A-Z]+: `) // read-only

// reason returns the agent's last message, without secrets, and without a time that would change with each call.
func (d Device) reason(stderr []byte) string {
	text := string(stderr)
	longestFirst := func(a, b string) int { return cmp.Compare(len(b), len(a)) } // one secret may contain another
	for _, secret := range slices.SortedFunc(maps.Values(d.Secrets), longestFirst) {
		if secret = strings.TrimSpace(secret); secret != "" {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	last := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(logPrefix.ReplaceAllString(line, ""))
		if line != "" && line != "Please use '-h' for usage" {
			last = line
		}
	}
	return fmt.Sprintf("%.200s", last)
}
