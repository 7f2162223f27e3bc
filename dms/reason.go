// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import "fmt"

// Reason identifies the kind of a problem. Its text form, such as "port-range", is stable and
// intended for programs.
type Reason uint8

// Reasons for which [Parse] rejects an interconnect URL.
const (
	ReasonNoInstances      Reason = iota + 1 // the list is empty
	ReasonEmptyEntry                         // nothing between two commas
	ReasonNotThreeParts                      // an entry that is not id:ip:port
	ReasonBlankInside                        // a space inside an entry
	ReasonQuoted                             // a double quote, which the server would strip when it splits the list
	ReasonIPv6                               // an IPv6 address; only IPv4 is supported
	ReasonBadIP                              // not a numeric IPv4 address; names are refused
	ReasonNotNumber                          // not decimal digits
	ReasonLeadingZero                        // a number with a leading zero
	ReasonIDRange                            // an id outside 0..63
	ReasonPortRange                          // a port outside 1024..65535
	ReasonTooManyInstances                   // more instances than DMS or the server supports

	// Reasons that [URL.Check] reports for rules that span entries.
	ReasonDuplicateID  // two entries have the same id
	ReasonIDOrder      // ids are not 0, 1, 2 and so on, in this order
	ReasonAddressClash // two entries have the same address and port
	ReasonBadAddress   // an unspecified, multicast or broadcast address
	ReasonLoopback     // a loopback address mixed with other addresses (advice)

	// Reasons that [Lint] adds for values that are legal but likely to cause trouble.
	ReasonServerDiffers // the server reads the value differently or rejects it
	ReasonFirstDigit    // the server reads only the first digit of an ID
	ReasonBlanks        // spaces around entries, which DSS_NODES_LIST does not allow (advice)
	ReasonInitdbTooLong // too long for gs_initdb's buffer
	ReasonLineTooLong   // the setting's line is too long for configuration sync
	ReasonValueTooLong  // longer than gs_guc accepts
	ReasonNeedsEscape   // a quote, backslash or line break, which must be escaped in postgresql.conf

	// Reasons that [Param.Check] and [Settings.Check] report for parameters.
	ReasonUnknownParam // no such parameter in any release
	ReasonOtherRelease // the release does not know the parameter: the server does not start
	ReasonOtherBuild   // the parameter exists only in special builds (advice)
	ReasonBadUnit      // a unit that the parameter does not have
	ReasonOctal        // a leading zero makes the server read the number as octal
	ReasonParamRange   // a number outside the parameter's range
	ReasonBadValue     // not one of the parameter's values
	ReasonMissingParam // a parameter that shared storage requires is not set
	ReasonNotEnabled   // ss_enable_dss and ss_enable_dms are not both on
	ReasonNeedsParam   // the value is incompatible with the value of another parameter
	ReasonSelfUnlisted // ss_instance_id is not in ss_interconnect_url
	ReasonPathTooLong  // a socket path that is too long for a Unix socket address
	ReasonNotEncrypted // the interconnect is not encrypted (advice)
	ReasonNoEffect     // set, but has no effect in this configuration (advice)

	// Reasons that [Mesh.Settings] adds.
	ReasonBadName     // a member's name is empty or not unique
	ReasonMemberParam // a per-member or generated parameter is set in Mesh.Params

	// Conflicts between nodes, found by [Rebuild].
	ReasonNoSettings    // a node has no ss_interconnect_url and cannot be checked
	ReasonSameID        // two nodes have the same ss_instance_id
	ReasonUnseen        // a listed instance whose settings were not provided
	ReasonNotListed     // an instance that is not in the other nodes' lists
	ReasonURLsDiffer    // two servers describe the same instance differently in their URLs
	ReasonTextDiffers   // the lists are equivalent but formatted differently (advice)
	ReasonParamDiffers  // nodes disagree on a parameter that must be the same everywhere
	ReasonParamUneven   // nodes disagree on a parameter that should be the same everywhere (advice)
	ReasonParamRepeated // two nodes on one machine share a value that must be unique
	numReasons
)

// reasons holds each reason's code and text, and whether it is only advice.
var reasons = [numReasons]struct {
	code, text string
	advice     bool
}{
	ReasonNoInstances:      {"no-instances", "the list has no instances", false},
	ReasonEmptyEntry:       {"empty-entry", "an entry between commas is empty", false},
	ReasonNotThreeParts:    {"not-three-parts", "an entry must be id:ip:port", false},
	ReasonBlankInside:      {"blank-inside", "spaces are allowed around an entry but not inside it", false},
	ReasonQuoted:           {"quoted", "double quotes are not allowed", false},
	ReasonIPv6:             {"ipv6", "IPv6 is not supported; the address must be IPv4", false},
	ReasonBadIP:            {"bad-ip", "not a numeric IPv4 address; host names are not supported", false},
	ReasonNotNumber:        {"not-a-number", "must be decimal digits", false},
	ReasonLeadingZero:      {"leading-zero", "must not begin with a zero", false},
	ReasonIDRange:          {"id-range", "instance id is not between 0 and 63", false},
	ReasonPortRange:        {"port-range", "port is not between 1024 and 65535", false},
	ReasonTooManyInstances: {"too-many-instances", "too many instances", false},
	ReasonDuplicateID:      {"duplicate-id", "instance id is used twice", false},
	ReasonIDOrder:          {"id-order", "ids must be 0, 1, 2 and so on, in this order", false},
	ReasonAddressClash:     {"address-clash", "address and port are already used by another instance", false},
	ReasonBadAddress:       {"bad-address", "other instances cannot connect to this address", false},
	ReasonLoopback:         {"loopback", "a loopback address works only when all instances are on one machine", true},
	ReasonServerDiffers:    {"server-differs", "the server reads this differently", false},
	ReasonFirstDigit:       {"first-digit", "the server uses only the first character of an entry as its id", false},
	ReasonBlanks:           {"blanks", "remove the spaces; DSS_NODES_LIST does not allow them", true},
	ReasonInitdbTooLong:    {"initdb-too-long", "gs_initdb fails on values longer than 330 bytes", false},
	ReasonLineTooLong:      {"line-too-long", "configuration sync fails on lines of 1024 bytes or more", false},
	ReasonValueTooLong:     {"value-too-long", "gs_guc accepts values of up to 1024 bytes, quotes included", false},
	ReasonNeedsEscape:      {"needs-escape", "quotes, backslashes and line breaks are not preserved in postgresql.conf", false},
	ReasonUnknownParam:     {"unknown-parameter", "no such parameter", false},
	ReasonOtherRelease:     {"other-release", "the server does not start: this release does not know the parameter", false},
	ReasonOtherBuild:       {"other-build", "the parameter exists only in special builds of the server", true},
	ReasonBadUnit:          {"bad-unit", "not a unit of this parameter", false},
	ReasonOctal:            {"octal", "a leading zero makes the server read the number as octal", false},
	ReasonParamRange:       {"out-of-range", "out of range", false},
	ReasonBadValue:         {"bad-value", "not one of the allowed values", false},
	ReasonMissingParam:     {"missing-parameter", "must be set with shared storage", false},
	ReasonNotEnabled:       {"not-enabled", "ss_enable_dss and ss_enable_dms must both be on", false},
	ReasonNeedsParam:       {"needs-parameter", "needs another parameter", false},
	ReasonSelfUnlisted:     {"self-not-listed", "ss_interconnect_url has no instance with the id in ss_instance_id", false},
	ReasonPathTooLong:      {"path-too-long", "a socket path must not exceed 107 bytes", false},
	ReasonNotEncrypted:     {"not-encrypted", "the interconnect is not encrypted", true},
	ReasonNoEffect:         {"no-effect", "has no effect", true},
	ReasonBadName:          {"bad-name", "member names must be unique and not empty", false},
	ReasonMemberParam:      {"member-parameter", "is generated or set per member and cannot be a shared parameter", false},
	ReasonNoSettings:       {"no-settings", "no ss_interconnect_url to compare", false},
	ReasonSameID:           {"same-id", "another node has the same ss_instance_id", false},
	ReasonUnseen:           {"instance-unseen", "instance is listed, but its settings were not provided", false},
	ReasonNotListed:        {"not-listed", "missing from the list of another node", false},
	ReasonURLsDiffer:       {"urls-differ", "differs from another node's list", false},
	ReasonTextDiffers:      {"text-differs", "equivalent to another node's value, but formatted differently", true},
	ReasonParamDiffers:     {"parameter-differs", "must be equal on all nodes", false},
	ReasonParamUneven:      {"parameter-uneven", "should be equal on all nodes", true},
	ReasonParamRepeated:    {"parameter-repeated", "must differ between the nodes of one machine", false},
}

// String returns the code of the reason, for example "port-range".
func (r Reason) String() string {
	if r > 0 && r < numReasons {
		return reasons[r].code
	}
	return fmt.Sprintf("Reason(%d)", uint8(r))
}

// MarshalText implements [encoding.TextMarshaler] and returns the same text as String.
func (r Reason) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// IsAdvice reports whether the problem is only advisory, meaning that the cluster still works.
// [Problems.Err] omits such problems.
func (r Reason) IsAdvice() bool { return r < numReasons && reasons[r].advice }

func (r Reason) text() string {
	if r > 0 && r < numReasons {
		return reasons[r].text
	}
	return "unknown reason"
}
