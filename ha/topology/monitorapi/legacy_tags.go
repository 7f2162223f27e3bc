// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// valueless is stored for a tag that is set without a value, because an empty value would remove it.
const valueless = "true"

// tagFilter selects members by one tag: NAME, NAME=VALUE, or either form negated with ~ or !.
type tagFilter struct {
	name, value       string
	hasValue, negated bool
}

func parseTag(text string) (f tagFilter, err error) {
	text = strings.TrimSpace(text)
	f.negated = strings.HasPrefix(text, "~") || strings.HasPrefix(text, "!")
	if f.negated {
		text = text[1:]
	}
	f.name, f.value, f.hasValue = strings.Cut(text, "=")
	if f.name == "" {
		err = httpkit.Errorf(httpkit.CodeInvalid, "send tag=NAME or tag=NAME=VALUE", "the tag has no name")
	}
	return f, err
}

// matches reports whether a member's tags pass the filter. As in Orchestrator, ~NAME=VALUE selects
// only members that have the tag with another value.
func (f tagFilter) matches(tags map[string]string) bool {
	value, ok := tags[f.name]
	if !f.hasValue {
		return ok != f.negated
	}
	return ok && (value == cmp.Or(f.value, valueless)) != f.negated
}

// tag returns the tag that the path or the query names.
func (r *request) tag() (tagFilter, error) {
	if name, value := r.PathValue("tag"), r.PathValue("value"); name != "" {
		return tagFilter{name: name, value: value, hasValue: value != ""}, nil
	}
	return parseTag(r.URL.Query().Get("tag"))
}

func tagList(tags map[string]string) []string {
	list := []string{}
	for _, name := range slices.Sorted(maps.Keys(tags)) {
		list = append(list, name+"="+tags[name])
	}
	return list
}

func (h *Handler) legacyTags(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	return tagList(s.Traits[s.member.Address].Tags), nil
}

func (h *Handler) legacyTagValue(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	f, err := r.tag()
	value, ok := s.Traits[s.member.Address].Tags[f.name]
	if err == nil && !ok {
		err = httpkit.Errorf(httpkit.CodeFailed, "/api/tags lists an instance's tags", "%s has no tag %.100q", s.member.Address, f.name)
	}
	return value, err
}

// legacyTagged lists the members that pass all of the comma-separated filters.
func (h *Handler) legacyTagged(r *request) (any, error) {
	var filters []tagFilter
	for text := range strings.SplitSeq(r.URL.Query().Get("tag"), ",") {
		f, err := parseTag(text)
		if err != nil {
			return nil, err
		}
		filters = append(filters, f)
	}
	var addresses []string
	for _, c := range h.monitor.Clusters() {
		for i := range c.Snapshot.Members {
			address := c.Snapshot.Members[i].Address
			if !slices.ContainsFunc(filters, func(f tagFilter) bool { return !f.matches(c.Traits[address].Tags) }) {
				addresses = append(addresses, address)
			}
		}
	}
	keys := []instanceKey{}
	for _, address := range slices.Sorted(slices.Values(addresses)) {
		keys = append(keys, keyOf(address))
	}
	return keys, nil
}

func (r *request) setTag(cluster, address, name, value string) error {
	return r.client.Edit(r.Context(), cluster, monitor.Edit{Member: address, Tags: map[string]string{name: value}})
}

// changedTag is like [request.tag], but rejects a negated tag.
func (r *request) changedTag() (tagFilter, error) {
	f, err := r.tag()
	if err == nil && f.negated {
		err = httpkit.Errorf(httpkit.CodeInvalid, "send tag=NAME or tag=NAME=VALUE", "a negated tag can only be searched for")
	}
	return f, err
}

func (h *Handler) legacyTag(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	f, err := r.changedTag()
	if err != nil {
		return nil, err
	}
	address := s.member.Address
	return succeeded(keyOf(address), "%s tagged with %s", address, f.name), r.setTag(s.Name, address, f.name, cmp.Or(f.value, valueless))
}

// legacyUntag removes a tag from the member in the path, or else from all members.
func (h *Handler) legacyUntag(r *request) (any, error) {
	s, clusters, err := h.scope(r)
	if err != nil {
		return nil, err
	}
	f, err := r.changedTag()
	if err != nil {
		return nil, err
	}
	f.hasValue = f.value != ""
	keys := []instanceKey{}
	for _, c := range clusters {
		for i := range c.Snapshot.Members {
			address := c.Snapshot.Members[i].Address
			if !f.matches(c.Traits[address].Tags) || (s.member != nil && s.member.Address != address) {
				continue
			}
			if err := r.setTag(c.Name, address, f.name, ""); err != nil {
				return nil, err
			}
			keys = append(keys, keyOf(address))
		}
	}
	return succeeded(keys, "%s removed from %d instances", f.name, len(keys)), nil
}
