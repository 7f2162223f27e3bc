// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"path"
	"slices"
	"strconv"
	"strings"
)

// CreateGroup creates a volume group on a device or plain file, destroying its content. The group
// must be listed in dss_vg_conf.ini, and no server may be running. A volume that already has a DSS
// header is rejected. unit is the size of an allocation unit in KiB, 2048 to 65536; 0 means
// dsscmd's default of 8192.
func (c Cmd) CreateGroup(ctx context.Context, group, volume string, unit int) error {
	if err := checkVolume("cv", group, volume); err != nil {
		return err
	}
	args := []string{"-g", group, "-v", volume}
	if unit != 0 {
		if unit < 2048 || unit > 65536 {
			return NewError("cv", group, CodeInvalid, "an allocation unit must be 2048 to 65536 KiB")
		}
		args = append(args, "-s", strconv.Itoa(unit))
	}
	_, err := c.run(ctx, mutating, nil, "cv", args...)
	return err
}

// AddVolume adds a volume to a group while the server is running, destroying the volume's content.
// All hosts must see the volume at the same path.
func (c Cmd) AddVolume(ctx context.Context, group, volume string) error {
	return c.volume(ctx, "adv", group, volume)
}

// RemoveVolume removes a volume from a group while the server is running. DSS refuses to remove the
// first volume or any volume that is not empty.
func (c Cmd) RemoveVolume(ctx context.Context, group, volume string) error {
	return c.volume(ctx, "rmv", group, volume)
}

func (c Cmd) volume(ctx context.Context, verb, group, volume string) error {
	if err := checkVolume(verb, group, volume); err != nil {
		return err
	}
	_, err := c.run(ctx, mutating, nil, verb, c.client("-g", group, "-v", volume)...)
	return err
}

// checkVolume rejects arguments that dsscmd would misinterpret.
func checkVolume(verb, group, volume string) error {
	switch {
	case !isName(group):
		return NewError(verb, group, CodeInvalid, "want the name of a volume group, without '+'")
	case !path.IsAbs(volume) || len(volume) > MaxNameLength || strings.ContainsAny(volume, " \t\n\x00"):
		return NewError(verb, volume, CodeInvalid, "want an absolute path of at most "+itoa(MaxNameLength)+" bytes, without blanks")
	}
	return nil
}

// ShowDisk reads a structure from the first volume of a group, without a server. The structure is
// core_ctrl, vg_header, volume_ctrl or root_ft_block. [Struct.CoreCtrl], [Struct.VGHeader] and
// [Struct.VolumeCtrl] convert the first three to typed values.
func (c Cmd) ShowDisk(ctx context.Context, group, structure string) (*Struct, error) {
	if !isName(group) || !slices.Contains([]string{"core_ctrl", "vg_header", "volume_ctrl", "root_ft_block"}, structure) {
		return nil, NewError("showdisk", group+" "+structure, CodeInvalid, "want a group and core_ctrl, vg_header, volume_ctrl or root_ft_block")
	}
	s, err := output(ParseStruct)(c.run(ctx, readOnly, nil, "showdisk", "-g", group, "-s", structure))
	if err == nil && s.Name != structure {
		return nil, &OutputError{Verb: "showdisk", Reason: "the response refers to " + s.Name + ", not " + structure}
	}
	return s, err
}

// CallStats returns the server's timing statistics for each kind of call since it started. It
// requires 5.0.1 or later.
func (c Cmd) CallStats(ctx context.Context) ([]CallStat, error) {
	return output(ParseCallStats)(c.run(ctx, readOnly, nil, "ts", c.client()...))
}
