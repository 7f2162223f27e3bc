// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/message/problem"
)

// ErrInvalid indicates an invalid value. Every [Problem] and every non-empty list of [Problems]
// matches it with errors.Is.
var ErrInvalid = errors.New("dcf: invalid value")

// Reason identifies the kind of a problem. Its text form, such as "port-range", is stable and
// intended for programs.
type Reason uint8

// Reasons for which [Parse] rejects a dcf_config.
const (
	ReasonSyntax        Reason = iota + 1 // not valid JSON; the rest of the text was not read
	ReasonNotArray                        // the value is not an array
	ReasonNotObject                       // an element is not an object
	ReasonMissingKey                      // a required key is missing
	ReasonDuplicateKey                    // a key appears twice; the library uses the first
	ReasonKeyCase                         // a known key is not in lower case
	ReasonWrongType                       // a number instead of a string, or the reverse
	ReasonNotInteger                      // a number with a fraction or an exponent
	ReasonStreamRange                     // a stream outside 1..63
	ReasonNodeIDRange                     // a node id outside 1..255
	ReasonBadIP                           // not a numeric IPv4 or IPv6 address
	ReasonPortRange                       // a port outside 1..65535
	ReasonBadRole                         // not LEADER, FOLLOWER, LOGGER or PASSIVE
	ReasonWeightRange                     // a weight outside 1..255
	ReasonGroupRange                      // a group outside 0..2147483647
	ReasonPriorityRange                   // a priority outside 0..2147483647

	// Reasons that [Config.Check] reports for rules that span nodes.
	ReasonNoNodes         // the list is empty
	ReasonDuplicateNode   // two entries of a stream have the same node id
	ReasonTwoLeaders      // more than one LEADER in a stream
	ReasonFewVoters       // fewer than three nodes that vote
	ReasonAddressClash    // two nodes have the same address and port
	ReasonNodeMoved       // the same node has different addresses in different streams
	ReasonTooManyNodes    // more nodes than the library or the server supports
	ReasonStreamUnused    // a stream other than 1, which openGauss does not use
	ReasonNobodyElectable // all voters are loggers, which cannot be elected

	// Reasons that [Lint] adds for values that are legal but likely to cause trouble.
	ReasonServerDiffers // the server reads the value differently or rejects it
	ReasonRoleCase      // a role that is not in upper case
	ReasonLineTooLong   // the setting's line is too long for configuration sync
	ReasonValueTooLong  // longer than gs_guc accepts
	ReasonNeedsEscape   // a backslash or quote, which must be escaped in postgresql.conf
	ReasonTrailingText  // text after the value, which the library ignores

	// Reasons that [Param.Check] and [Settings.Check] report for parameters.
	ReasonUnknownParam     // no such parameter
	ReasonNotNumber        // not decimal digits; units are not accepted
	ReasonOctal            // a leading zero makes the server read it as octal
	ReasonParamRange       // a number outside the parameter's range
	ReasonBadValue         // not one of the parameter's values
	ReasonMissingParam     // a parameter that must be set in DCF mode
	ReasonRelativePath     // a path that is not absolute
	ReasonPoolSizes        // a pool's initial size exceeds its maximum size
	ReasonSelfNotListed    // dcf_node_id is not in dcf_config
	ReasonUnknownGroup     // a majority group has no voting node
	ReasonDuplicateGroup   // a majority group is listed twice
	ReasonCompressionLevel // a level that LZ4 does not support; the library uses 9
	ReasonSamePath         // dcf_data_path and dcf_log_path are the same

	// Reasons that [Mesh.Settings] adds.
	ReasonBadName     // a member's name is empty or not unique
	ReasonMemberParam // a per-member or generated parameter is set in Mesh.Params

	// Reasons that [Steps] reports.
	ReasonNotOnline // the change cannot be applied to a running group

	// Conflicts between nodes, found by [Rebuild].
	ReasonNoSettings    // a node has no dcf_config and cannot be checked
	ReasonSameID        // two nodes have the same dcf_node_id
	ReasonNodeUnseen    // a listed node whose settings were not provided
	ReasonNotListed     // a node that is not in the other nodes' lists
	ReasonNodesDiffer   // two servers describe the same node differently in dcf_config
	ReasonTextDiffers   // the lists are equivalent but formatted differently
	ReasonParamDiffers  // nodes disagree on a parameter that must be the same everywhere
	ReasonDCFNotEnabled // enable_dcf is not on
	numReasons
)

var reasons = [numReasons]struct{ code, text string }{
	ReasonSyntax:           {"syntax", "not valid JSON"},
	ReasonNotArray:         {"not-an-array", "must be a JSON array of objects"},
	ReasonNotObject:        {"not-an-object", "must be a JSON object"},
	ReasonMissingKey:       {"missing-key", "required key is missing"},
	ReasonDuplicateKey:     {"duplicate-key", "key appears twice; the library uses the first"},
	ReasonKeyCase:          {"key-case", "key must be written in lower case"},
	ReasonWrongType:        {"wrong-type", "wrong JSON type"},
	ReasonNotInteger:       {"not-an-integer", "must be a whole number without fraction or exponent"},
	ReasonStreamRange:      {"stream-range", "stream is not between 1 and 63"},
	ReasonNodeIDRange:      {"node-id-range", "node id is not between 1 and 255"},
	ReasonBadIP:            {"bad-ip", "not a numeric IPv4 or IPv6 address; host names are not supported"},
	ReasonPortRange:        {"port-range", "port is not between 1 and 65535"},
	ReasonBadRole:          {"bad-role", "role must be LEADER, FOLLOWER, LOGGER or PASSIVE"},
	ReasonWeightRange:      {"weight-range", "weight is not between 1 and 255"},
	ReasonGroupRange:       {"group-range", "group is not between 0 and 2147483647"},
	ReasonPriorityRange:    {"priority-range", "priority is not between 0 and 2147483647"},
	ReasonNoNodes:          {"no-nodes", "the list has no nodes"},
	ReasonDuplicateNode:    {"duplicate-node", "node id is used twice in the stream"},
	ReasonTwoLeaders:       {"two-leaders", "at most one node may have role LEADER"},
	ReasonFewVoters:        {"few-voters", "at least three voting (non-PASSIVE) nodes are required"},
	ReasonAddressClash:     {"address-clash", "address and port are already used by another node"},
	ReasonNodeMoved:        {"node-moved", "the node has a different address in another stream"},
	ReasonTooManyNodes:     {"too-many-nodes", "too many nodes"},
	ReasonStreamUnused:     {"stream-unused", "openGauss uses stream 1 only"},
	ReasonNobodyElectable:  {"nobody-electable", "loggers and passive nodes cannot lead"},
	ReasonServerDiffers:    {"server-differs", "the server reads this differently"},
	ReasonRoleCase:         {"role-case", "the role should be in upper case"},
	ReasonLineTooLong:      {"line-too-long", "configuration sync fails on lines of 1024 bytes or more"},
	ReasonValueTooLong:     {"value-too-long", "gs_guc accepts values of up to 1024 bytes, quotes included"},
	ReasonNeedsEscape:      {"needs-escape", "quotes and backslashes are not preserved in postgresql.conf"},
	ReasonTrailingText:     {"trailing-text", "unexpected text after the value"},
	ReasonUnknownParam:     {"unknown-parameter", "no such parameter"},
	ReasonNotNumber:        {"not-a-number", "must be decimal digits; units are not accepted"},
	ReasonOctal:            {"octal", "a leading zero makes the server read the number as octal"},
	ReasonParamRange:       {"out-of-range", "out of range"},
	ReasonBadValue:         {"bad-value", "not one of the allowed values"},
	ReasonMissingParam:     {"missing-parameter", "must be set when enable_dcf is on"},
	ReasonRelativePath:     {"relative-path", "must be an absolute path"},
	ReasonPoolSizes:        {"pool-sizes", "the pool's initial size is above its maximum"},
	ReasonSelfNotListed:    {"self-not-listed", "dcf_config has no node with the id in dcf_node_id"},
	ReasonUnknownGroup:     {"unknown-group", "no voting node of dcf_config is in this group"},
	ReasonDuplicateGroup:   {"duplicate-group", "group is listed twice"},
	ReasonCompressionLevel: {"compression-level", "LZ4 supports levels up to 9; the library uses 9"},
	ReasonSamePath:         {"same-path", "each data and log path must be a separate directory"},
	ReasonBadName:          {"bad-name", "member names must be unique and not empty"},
	ReasonMemberParam:      {"member-parameter", "is generated or set per member and cannot be a shared parameter"},
	ReasonNotOnline:        {"not-online", "this change cannot be applied to a running group"},
	ReasonNoSettings:       {"no-settings", "no dcf_config to compare"},
	ReasonSameID:           {"same-id", "another node has the same dcf_node_id"},
	ReasonNodeUnseen:       {"node-unseen", "node is listed, but its settings were not provided"},
	ReasonNotListed:        {"not-listed", "missing from the list of another node"},
	ReasonNodesDiffer:      {"nodes-differ", "differs from another node's list"},
	ReasonTextDiffers:      {"text-differs", "equivalent to another node's value, but formatted differently"},
	ReasonParamDiffers:     {"parameter-differs", "must be equal on all nodes"},
	ReasonDCFNotEnabled:    {"dcf-not-enabled", "enable_dcf must be on"},
}

// String returns the code of the reason, for example "port-range".
func (r Reason) String() string {
	if r > 0 && r < numReasons {
		return reasons[r].code
	}
	return fmt.Sprintf("Reason(%d)", uint8(r))
}

// MarshalText implements [encoding.TextMarshaler]. The text is the reason's code, as returned by
// String.
func (r Reason) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

func (r Reason) text() string {
	if r > 0 && r < numReasons {
		return reasons[r].text
	}
	return "unknown reason"
}

// Problem is one error in a value, a setting or a cluster.
type Problem struct {
	Reason Reason
	Node   string // name of the node whose settings are affected; empty for a standalone value
	Index  int    // zero-based index of the dcf_config element; -1 if no single element is affected
	Key    string // the key or parameter; empty if the whole value is affected
	Text   string // the offending text
	Offset int    // zero-based byte offset of Text in dcf_config; -1 if not applicable
	Detail string // the expected or conflicting value; may be empty
}

// Error returns the location, description and reason code of the problem.
func (p Problem) Error() string {
	return problem.Text(p.Reason, p.Reason.text(), p.Detail, problem.Place(p.Node, p.Offset, "element", p.Index, p.Key, p.Text)...)
}

// quoteShort quotes s, truncated to fit in a log line.
func quoteShort(s string) string { return problem.Quote(s, problem.Short) }

// Is makes every Problem match [ErrInvalid].
func (p Problem) Is(target error) bool { return target == ErrInvalid }

// Problems is a list of problems in a stable order: by element in text order, with missing keys
// last, and then by rule. As an error it matches [ErrInvalid], and [errors.As] finds the first
// [Problem].
//
// An error variable that holds an empty list is not nil. Use [Problems.Err] to convert the list to
// an error.
type Problems []Problem

// Error lists all problems.
func (ps Problems) Error() string { return problem.Join(ErrInvalid, ps) }

// Is makes a non-empty list match [ErrInvalid].
func (ps Problems) Is(target error) bool { return target == ErrInvalid && len(ps) > 0 }

// Unwrap returns the individual problems.
func (ps Problems) Unwrap() []error { return problem.Errors(ps) }

// Err returns ps as an error, or nil if ps is empty.
func (ps Problems) Err() error {
	if len(ps) == 0 {
		return nil
	}
	return ps
}

// Has reports whether a problem with this reason is among ps.
func (ps Problems) Has(r Reason) bool {
	return slices.ContainsFunc(ps, func(p Problem) bool { return p.Reason == r })
}
