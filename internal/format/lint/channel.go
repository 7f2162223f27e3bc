// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/internal/message/problem"
	"github.com/gausskit/gausskit/replconn"
)

// read-only
var channelKeys = []string{
	replconn.KeyLocalHost, replconn.KeyLocalPort, replconn.KeyLocalHeartbeatPort, replconn.KeyLocalService,
	replconn.KeyRemoteHost, replconn.KeyRemotePort, replconn.KeyRemoteHeartbeatPort, replconn.KeyRemoteService,
	replconn.KeyRemoteNodeID, replconn.KeyRemoteUwalHost, replconn.KeyRemoteUwalPort,
	replconn.KeyIsCascade, replconn.KeyIsCrossRegion, replconn.KeySSLMode,
}

var (
	channelPair    = regexp.MustCompile(`([^\s=,]+) *= *([^\s,]*)`)                                         // read-only
	wrongSeparator = regexp.MustCompile(`[,;\t]`)                                                           // read-only
	missingSpace   = regexp.MustCompile(`(\d)(` + strings.Join(channelKeys, "|") + `)=`)                    // read-only
	missingEquals  = regexp.MustCompile(`(^| )(` + strings.Join(channelKeys, "|") + `)(?:: *| +)(\d|true)`) // read-only
	portSuffix     = regexp.MustCompile(`(port=\d+)[:/]\d+`)                                                // read-only
	falseFlag      = regexp.MustCompile(`((?:iscascade|iscrossregion)=)(?i:false|no|off|0)( |$)`)           // read-only
)

// pairsOf returns the values in a channel by key.
func pairsOf(text string) map[string]string {
	pairs := map[string]string{}
	for _, m := range channelPair.FindAllStringSubmatch(text, -1) {
		pairs[m[1]] = m[2]
	}
	return pairs
}

// correction is an evident mistake in a structured value.
type correction struct {
	what, fix string
	field     string
	text      string // the corrected value
}

// correctChannel returns the first evident mistake in a replconninfo.
func correctChannel(text string) (c correction, found bool) {
	if what := plaintext.Unseen(text); what != "" {
		return correction{"in the value, " + what, "retype the value with ASCII spaces and punctuation", "", ascii(text)}, true
	}
	if strings.Count(text, replconn.KeyRemoteHost) > 1 && strings.Contains(text, ",") {
		return c, false // several channels
	}
	if separator := wrongSeparator.FindString(text); separator != "" {
		return correction{"pairs are separated by " + quote(separator), "separate the pairs with spaces only", "",
			wrongSeparator.ReplaceAllString(text, " ")}, true
	}
	if m := missingSpace.FindStringSubmatch(text); m != nil {
		return correction{"no space before " + m[2], "add a space before " + m[2], m[2], missingSpace.ReplaceAllString(text, "$1 $2=")}, true
	}
	if m := missingEquals.FindStringSubmatch(text); m != nil {
		return correction{m[2] + " is not followed by =", "write each pair as key=value", m[2], missingEquals.ReplaceAllString(text, "$1$2=$3")}, true
	}
	pairs, seen := pairsOf(text), map[string]bool{}
	absent := slices.DeleteFunc(slices.Clone(channelKeys), func(key string) bool { _, set := pairs[key]; return set })
	for _, m := range channelPair.FindAllStringSubmatchIndex(text, -1) {
		key := text[m[2]:m[3]]
		if right := nearest(strings.ToLower(key), absent); right != "" && !slices.Contains(channelKeys, key) {
			return correction{"unknown key " + quote(key), instead(right, key), right, text[:m[2]] + right + text[m[3]:]}, true
		}
		if right := strings.Replace(key, "local", "remote", 1); seen[key] && slices.Contains(absent, right) {
			return correction{key + " appears twice", instead(right, "the second "+key), right, text[:m[2]] + right + text[m[3]:]}, true
		}
		seen[key] = true
	}
	return c, false
}

// isChannelError reports whether the server rejects or misreads the value. It is a warning if only
// a tool does.
func isChannelError(f replconn.Finding) bool {
	server := f.Reader == replconn.ReaderServer || f.Reader == replconn.ReaderCareful
	return server && f.Code <= replconn.CodeReadsOther
}

func channelErrors(slot replconn.Slot, text string) replconn.Findings {
	return slices.DeleteFunc(replconn.Lint(slot, text), func(f replconn.Finding) bool { return !isChannelError(f) })
}

// plainChannel rewrites the values that the server reads as they were evidently meant: a port with a
// suffix, and other words for false.
func plainChannel(text string) string {
	return falseFlag.ReplaceAllString(portSuffix.ReplaceAllString(text, "$1"), "${1}false$2")
}

// readsAlike reports whether the server gets the same channel from both values.
func readsAlike(text, other string) bool {
	a, valid := replconn.ParseServer(text).Effective()
	b, _ := replconn.ParseServer(other).Effective()
	return valid && a == b
}

const readAsMeant = "the server reads the value as intended, but other tools may not"

// channelEffect says what the server does with a value that has a mistake in the given key.
func channelEffect(slot replconn.Slot, text, key string) string {
	switch replconn.ParseServer(text).Outcome {
	case replconn.OutcomeRefused:
		return valueRejected
	case replconn.OutcomeRaised:
		return "the server raises an error when it applies the value"
	case replconn.OutcomeOverrun:
		return "the server reads beyond the end of the value, which usually works, but can crash it"
	}
	for _, f := range replconn.Lint(slot, text).Of(replconn.ReaderServer) {
		if f.Code == replconn.CodeReadsOther && f.Key == key {
			return fmt.Sprintf("the server silently uses %s=%s", key, f.Got)
		}
	}
	return "the server accepts the value, but the channel may not work as written"
}

func (s *server) channels() (all replconn.Settings) {
	for slot := range replconn.Slots() {
		all = all.With(slot, s.settings[slot.String()])
	}
	return all
}

func (l *Linter) checkChannels(s *server) {
	across := false
	for slot := range s.channels().All() {
		across = across || slot.IsCrossCluster()
	}
	for slot, text := range s.channels().All() {
		at, written := l.setting(s, slot.String()), text
		for c, found := correctChannel(text); found; c, found = correctChannel(text) {
			f := at.saying(c.what, advice{channelEffect(slot, written, c.field), c.fix})
			f.field = c.field
			if len(channelErrors(slot, text)) == 0 {
				f.Warning, f.Effect = true, "the server ignores this pair"
			} else {
				s.settings[slot.String()] = c.text
			}
			if !f.Warning && readsAlike(text, c.text) && len(channelErrors(slot, c.text)) == 0 {
				f.Warning, f.Effect = true, readAsMeant
			}
			l.add(f)
			text = c.text
		}
		if errs := channelErrors(slot, text); len(errs) > 0 {
			plain := plainChannel(text)
			at.Warning = readsAlike(text, plain) && len(channelErrors(slot, plain)) == 0
			if at.Warning {
				s.settings[slot.String()] = plain
			} else {
				s.flawed[slot.String()] = true
			}
			l.invalidChannel(at, text, errs)
		} else {
			l.doubtfulChannel(at, replconn.Lint(slot, text), across)
		}
	}
}

// invalidChannel reports one finding for each affected key.
func (l *Linter) invalidChannel(at Finding, text string, errs replconn.Findings) {
	if strict := errs.Of(replconn.ReaderCareful); len(strict) > 0 {
		errs = strict // the server's reaction is the effect of these
	}
	var missing []string
	seen := map[string]bool{}
	for _, f := range errs {
		if seen[f.Key] {
			continue
		}
		seen[f.Key] = true
		if f.Reason == replconn.ReasonMissingKey {
			missing = append(missing, f.Key)
			continue
		}
		what, fix := describeChannelError(f)
		found := at.saying(what, advice{cmp.Or(problem.If(at.Warning, readAsMeant), channelEffect(f.Slot, text, f.Key)), fix})
		found.Warning = at.Warning || f.Code == replconn.CodeOverrun
		l.add(found)
	}
	if len(missing) > 0 && !seen[""] { // a malformed pair may be the missing one
		l.add(at.saying("the value has no "+strings.Join(missing, ", "),
			advice{channelEffect(errs[0].Slot, text, ""), "add " + strings.Join(missing, "=... ") + "=..."}))
	}
}

const channelForm = "write the pairs in this form and order: localhost=IP localport=PORT remotehost=IP remoteport=PORT"

func describeChannelError(f replconn.Finding) (what, fix string) {
	switch {
	case f.Code == replconn.CodeOverrun:
		return "the value ends with " + f.Key, "move " + f.Key + " before its port"
	case f.Code != replconn.CodeProblem:
		return "the server cannot read " + cmp.Or(f.Key, "the value") + " as written", channelForm
	}
	_, rule, _ := strings.Cut(description(replconn.Problem{Reason: f.Reason}, f.Reason), ": ") // after the offset
	what = join(": ", join(" ", f.Key, quote(f.Got)), rule)
	switch f.Reason {
	case replconn.ReasonBadFlag:
		return what, instead(cmp.Or(nearest(strings.ToLower(f.Got), []string{"true", "false"}), "true or false"), f.Got)
	case replconn.ReasonBadHost, replconn.ReasonHostTooLong:
		return what, "set " + f.Key + " to an IP address, without brackets, port or prefix length"
	case replconn.ReasonNotNumber, replconn.ReasonPortRange, replconn.ReasonNodeIDRange:
		return what, "correct the number in " + f.Key
	case replconn.ReasonEmptyValue, replconn.ReasonUwalPair, replconn.ReasonBadSSLMode:
		return what, "give " + f.Key + " a valid value"
	case replconn.ReasonDuplicateKey:
		return what, "remove one " + f.Key
	case replconn.ReasonBadCharacter:
		return what, "remove the character"
	}
	return what, channelForm
}

// doubtfulChannel reports one warning for each affected key of a valid value.
func (l *Linter) doubtfulChannel(at Finding, found replconn.Findings, across bool) {
	const unrecognized = "the server compares addresses as text, so authentication and heartbeats may not recognize the peer"
	at.Warning = true
	seen := map[string]bool{}
	for _, f := range found {
		// gs_sdr matters only between clusters, and also fails for most causes of other warnings.
		irrelevant := f.Reader == replconn.ReaderSDR && (!across || len(seen) > 0)
		if seen[f.Key] || irrelevant || f.Reader == replconn.ReaderFile { // package conf checks the line
			continue
		}
		seen[f.Key], at.field = true, f.Key
		switch f.Code {
		case replconn.CodeOnlyFirst, replconn.CodeOnlyLast:
			at.minor = true
			l.add(at.saying("the value has several channels", conflictAdvice[replconn.ConflictSeveral]))
		case replconn.CodeIgnored:
			l.add(at.saying("unknown key "+quote(f.Key), advice{"the server ignores this pair", "remove it"}))
		case replconn.CodeSpelling:
			l.add(at.saying(f.Key+" is not written as the server prints it", advice{unrecognized, instead(f.Want, f.Got)}))
		case replconn.CodeHostName:
			l.add(at.saying(f.Key+" "+quote(f.Got)+" is not a plain IP address", advice{unrecognized, "use the IP address"}))
		case replconn.CodeOneSided:
			at.field = strings.NewReplacer("local", "remote", "remote", "local").Replace(f.Key)
			l.add(at.saying(f.Key+" is set without "+at.field, advice{"the channel has no heartbeat", "add " + at.field}))
		default:
			tool := cmp.Or(map[replconn.Reader]string{replconn.ReaderCM: "the cluster manager"}[f.Reader], f.Reader.String())
			l.add(at.saying(tool+" cannot read "+cmp.Or(f.Key, "the value")+" as written", advice{"replication works, but operations of " + tool + " can fail",
				"write only these keys, in this order and without spaces around =: " + strings.Join(channelKeys[:8], " ")}))
		}
	}
}
