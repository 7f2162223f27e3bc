// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// generator creates the inputs that people write: valid ones, values at the limits, and typing errors.
type generator struct{ *rand.Rand }

func newGenerator() generator { return generator{rand.New(rand.NewPCG(6, 2))} }

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// distinct returns n different results of next.
func distinct(n int, next func() string) []string {
	return distinctWith(n, next, func(string) bool { return true })
}

// distinctWith returns n different results of next that have a property.
func distinctWith(n int, next func() string, has func(string) bool) (all []string) {
	for len(all) < n {
		if text := next(); !slices.Contains(all, text) && has(text) {
			all = append(all, text)
		}
	}
	return all
}

// slip drops, doubles, swaps or inserts one character.
func (g generator) slip(text string) string {
	r := []rune(text)
	if len(r) < 2 {
		return text + "x"
	}
	i := g.IntN(len(r) - 1)
	switch g.IntN(5) {
	case 0:
		r = slices.Delete(r, i, i+1)
	case 1:
		r = slices.Insert(r, i, r[i])
	case 2:
		r[i], r[i+1] = r[i+1], r[i]
	case 3:
		r[i] = []rune(strings.ToUpper(string(r[i])))[0]
	default:
		r = slices.Insert(r, i, []rune(g.pick(" ", ",", ".", "-", "0", "\t", "\u00a0", "\uff0c"))...)
	}
	return string(r)
}

func (g generator) rarelySlip(n int, text string) string {
	if g.oneIn(n) {
		return g.slip(text)
	}
	return text
}

// near returns a number at or next to one of the limits, or the usual value.
func (g generator) near(least, most, usual string) string {
	text := g.pick(least, least, most, most, usual)
	n, err := strconv.ParseInt(text, 10, 62)
	if err != nil {
		return text
	}
	return strconv.FormatInt(n+int64(g.IntN(3)-1), 10)
}

// parameter is a row of the real server's pg_settings.
type parameter struct{ name, kind, least, most, words, usual string }

func (g generator) value(p parameter) string {
	switch p.kind {
	case "bool":
		return g.pick("on", "off", "ON", "true", "False", "yes", "n", "1", "0", "of", "o", "2", "enable", "tru", "")
	case "enum":
		word := g.pick(strings.Split(strings.NewReplacer("{", "", "}", "", `"`, "").Replace(p.words), ",")...)
		return g.pick(word, word, strings.ToUpper(word), g.slip(word), g.pick("on", "off", "true", "1", "none", "all"))
	case "string":
		return g.pick(p.usual, p.usual, strings.ToUpper(p.usual), g.slip(p.usual), "", "on")
	}
	if g.oneIn(2) {
		return g.near(p.least, p.most, p.usual)
	}
	return g.pick(p.usual, p.usual, "1", "64", "0x20", "010", "1.5", "1e3", "+8", "-1") + g.pick("", "", "", "kB", "MB", "GB", " MB", "M", "mb", "ms", "s", "min", "h", "d")
}

func (g generator) setting(params []parameter) string {
	p := params[g.IntN(len(params))]
	form := "%s = '%s'"
	if g.oneIn(3) {
		form = g.pick("%s = %s", "%s=%s", "%s %s", "\t%s = %s\t# comment", "%s = '%s'\r", "%s = '%s'#", `%s = "%s"`, "%s = '%s';", "%s: %s", "%s == %s",
			"%s = '%s", "%s \uff1d %s", "%s = \u2018%s\u2019", "%s = %s -- comment", "%[1]s = %[2]s\n%[1]s = %[2]s", "%s = x\n%[1]s = '%[2]s'")
	}
	return fmt.Sprintf(form, g.rarelySlip(12, p.name), strings.ReplaceAll(g.value(p), "'", "''"))
}

// combination sets up to four parameters that depend on each other, in the form of a trial.
func (g generator) combination() string {
	choices := []string{
		"wal_level minimal archive logical", "hot_standby off", "archive_mode on", "max_wal_senders 0 16 30", "max_connections 4 16 17 100",
		"sysadmin_reserved_connections 0 16 30", "recovery_parse_workers 2", "recovery_redo_workers 2", "wal_receiver_buffer_size 16MB 32MB",
		"password_min_length 32 33", "password_max_length 7 8", "max_replication_slots 0 8", "enable_incremental_checkpoint off", "enable_double_write off",
		"full_page_writes off", "enable_thread_pool on", "stream_cluster_run_mode cluster_standby", "most_available_sync on", "enable_cbm_tracking on",
	}
	var lines []string
	for _, i := range g.Perm(len(choices))[:2+g.IntN(3)] {
		words := strings.Fields(choices[i])
		lines = append(lines, words[0]+" = "+g.pick(words[1:]...))
	}
	return strings.Join(lines, "; ")
}

func (g generator) rule() string {
	kind := g.pick("host", "host", "host", "host", "host", "local", "hostssl", "hostnossl")
	words := []string{kind, g.pick("all", "all", "app", "replication", "sameuser", "a,b", "a, b", `"my db"`), g.pick("all", "all", "app", "+staff", "a,b", `"Bob"`)}
	if (kind == "local") == g.oneIn(15) {
		words = append(words, g.pick("10.0.0.0/24", "10.0.0.2/32", "0.0.0.0/0", "::1/128", "::/0", "fe80::/10", "10.0.0.0 255.255.255.0", "10.0.0.2", "10.1/16",
			"10.0.0.0/33", "10.0.0.256/32", "10.0.0.0/", "::1/129", "::1 255.0.0.0", "10.0.0.*", "db.example", ".example", "db.example/24", "all", "samehost", "samenet"))
	}
	words = append(words, g.pick("sha256", "sha256", "sha256", "sha256", "md5", "sm3", "trust", "reject", "cert", "gss", "peer", "ident", "password", "scram-sha-256", "ldap", ""))
	if g.oneIn(6) {
		words = append(words, g.pick("map=m", "clientcert=1", "clientcert=0", "include_realm=1", "krb_realm=R", "ldapserver=l", "map", "x=y", "# comment", "#"))
	}
	return g.rarelySlip(4, strings.Join(words, g.pick(" ", " ", "\t", "   ")))
}

func (g generator) channel() string {
	pairs := strings.Fields(ownChannel)
	i := g.IntN(len(pairs))
	key, value, _ := strings.Cut(pairs[i], "=")
	switch g.IntN(8) {
	case 0:
		pairs = slices.Delete(pairs, i, i+1)
	case 1:
		g.Shuffle(len(pairs), func(a, b int) { pairs[a], pairs[b] = pairs[b], pairs[a] })
	case 2:
		pairs = slices.Insert(pairs, i+g.IntN(2), g.pick("localservice=5436", "remoteservice=5436", "iscascade=false", "iscascade=no", "remotenodeid=2", "x=y", pairs[i]))
	case 3:
		pairs[i] = key + "=" + g.pick("", "0", "5432", "5434", "65536", "-1", "abc", "10.0.0.3", "0"+value, value+"/24", value+":5433")
	case 4:
		pairs[i] = key + g.pick(" = ", "= ", " =", ":", " ") + value
	case 5:
		return strings.Join(pairs, g.pick("  ", ",", ", ", "\t", ";"))
	default:
		pairs[i] = g.slip(pairs[i])
	}
	return strings.Join(pairs, " ")
}

// peerRule returns a well-formed rule that is meant to admit the member at 10.0.0.2.
func (g generator) peerRule() string {
	return strings.Join([]string{
		g.pick("host", "host", "host", "host", "hostssl", "hostnossl"), g.pick("all", "all", "replication", "app"), g.pick("all", "omm", "app"),
		g.pick("10.0.0.2/32", "10.0.0.2/32", "10.0.0.0/24", "0.0.0.0/0", "0/0", "10.0.0.0 255.0.0.0", "10.0.0.1/32", "10.0.1.0/24", "::/0", "all", "samenet"),
		g.pick("trust", "trust", "sha256", "sha256", "md5", "reject"),
	}, " ")
}

// memberSettings returns the changes of one member's postgresql.conf that can affect replication.
func memberSettings() []string {
	return []string{
		"#replconninfo1", "#listen_addresses", "listen_addresses = ''", "port = 5431", "port = 5433", "port = 5436", "port = 5437",
		"#wal_level", "wal_level = logical", "hot_standby = off", "max_wal_senders = 0", "max_wal_senders = 1", "max_connections = 20", "max_connections = 40",
		"max_replication_slots = 0", "max_prepared_transactions = 10", "max_locks_per_transaction = 64", "#application_name", "application_name = 'm2'",
		"enable_stream_replication = off", "remote_read_mode = off", "wal_log_hints = off", "stream_cluster_run_mode = cluster_standby",
		"synchronous_commit = local", "most_available_sync = on", "full_page_writes = off", "password_encryption_type = 1",
	}
}

func (g generator) nodeList() string { return g.listOf(1 + g.IntN(5)) }

// group returns the text for groupFiles.
func (g generator) group() string {
	n := 3 + g.IntN(3)
	return fmt.Sprint(n, " ", g.listOf(n))
}

func (g generator) listOf(n int) string {
	var entries []string
	odd := g.IntN(n)
	for i := range n {
		role := cmp.Or(map[int]string{0: "LEADER", 3: "LOGGER", 4: "PASSIVE"}[i], "FOLLOWER")
		fields := []string{`"stream_id":1`, fmt.Sprintf(`"node_id":%d`, i+1), fmt.Sprintf(`"ip":"10.0.0.%d"`, i+1), `"port":16683`, `"role":"` + role + `"`}
		if i == odd {
			fields = g.changeField(fields)
		}
		entries = append(entries, "{"+strings.Join(fields, ",")+"}")
	}
	return g.rarelySlip(5, "["+strings.Join(entries, g.pick(",", ",", ", "))+g.pick("]", "]", "]", "]", "]", "]", " ]", ",]", "];"))
}

func (g generator) changeField(fields []string) []string {
	i := g.IntN(len(fields))
	key, value, _ := strings.Cut(fields[i], ":")
	switch g.IntN(6) {
	case 0:
		return slices.Delete(fields, i, i+1)
	case 1:
		return append(fields, g.pick(`"weight":2`, `"weight":0`, `"group":1`, `"priority":5`, `"priority":-1`, `"name":"a"`, fields[i]))
	case 2:
		g.Shuffle(len(fields), func(a, b int) { fields[a], fields[b] = fields[b], fields[a] })
	case 3:
		fields[i] = key + ":" + g.pick("0", "1", "2", "64", "256", "65536", "1.0", "null", `""`, `"LEADER"`, `"follower"`, `"10.0.0.1"`, `"`+value+`"`, " "+value)
	}
	return fields
}

func (g generator) instLine() string {
	if g.oneIn(5) {
		return "DSS_NODES_LIST=" + g.rarelySlip(2, g.pick("0:10.0.0.1:1611", "0:10.0.0.1:1611,1:10.0.0.2:1611", "1:10.0.0.2:1611,0:10.0.0.1:1611", "0:10.0.0.1:80", "1:10.0.0.1:1611"))
	}
	// Paths are left out, because the verdict would depend on the host.
	params := slices.DeleteFunc(slices.Collect(dss.Params(release.V602)), func(p dss.Param) bool {
		return !slices.Contains([]dss.Kind{dss.KindInt, dss.KindSize, dss.KindBool, dss.KindEnum, dss.KindMode}, p.Kind)
	})
	p := params[g.IntN(len(params))]
	value := g.pick(p.Default, g.slip(p.Default), strings.ToLower(p.Default), g.pick(strings.Split(cmp.Or(p.Values, "TRUE|FALSE|on|1|0"), "|")...))
	if p.Max > 0 && g.oneIn(2) {
		value = g.near(fmt.Sprint(p.Min), fmt.Sprint(p.Max), p.Default)
	}
	form := g.pick("%s=%s", "%s=%s", "%s=%s", "%s = %s", " %s=%s\r", `%s="%s"`, "%s='%s'", "%s=%s # comment", "%s %s", "%[1]s=%[2]s\n%[1]s=%[2]s")
	return fmt.Sprintf(form, g.pick(p.Name, p.Name, p.Name, p.Name, strings.ToLower(p.Name), g.slip(p.Name)), value)
}
