// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/archive"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
	"github.com/gausskit/gausskit/plan"
)

// poolProgress is where "gausskit init --storage" saves its progress.
const poolProgress = configDir + "/storage.progress"

// observePool returns nil unless a configuration belongs to a complete instance with the layout of "gausskit init".
func observePool(ctx context.Context, k keys.Keys) *agent.Pool {
	data := filepath.Clean(k.Text("dataDir"))
	if k.Text("storage.dssHome") != data+".dss" {
		return nil
	}
	if progress, err := (plan.FileStore{Path: poolProgress}).Load(ctx); err != nil || !progress.Ended {
		return nil
	}
	settings, _ := readPinned(filepath.Join(data, "postgresql.conf")) // a missing file has no list
	groups, _ := readPinned(dss.VGsPath(data + ".dss"))
	list, _ := conf.Parse("", string(settings)).Get(dms.ParamURL)
	url, invalid := dms.Parse(list.Value)
	libraries, unlinked := os.Readlink(data + ".app/lib")
	if invalid != nil || unlinked != nil || len(url.Instances) == 0 {
		return nil
	}
	pool := &agent.Pool{Programs: filepath.Dir(libraries)}
	for _, i := range url.Instances {
		pool.Instances = append(pool.Instances, i.Addr.Addr().String())
	}
	for _, group := range dss.ParseVGs("", string(groups)).Groups() {
		pool.Volumes = append(pool.Volumes, group.Path)
	}
	return pool
}

// checkVolumes reports what would stop "gausskit init --storage" after the host has been changed.
func (i *inspection) checkVolumes(ctx context.Context) {
	if len(i.needs.Volumes) == 0 {
		return
	}
	for _, name := range archive.PoolFiles() {
		i.add(i.Server != "" && !exists(filepath.Join(i.needs.Programs, name)),
			"%s lacks %s, which shared storage needs; see docs/opengauss/shared-storage.md#set-it-up", i.needs.Programs, name)
	}
	for _, volume := range i.needs.Volumes {
		if info, err := os.Stat(volume); err != nil || info.Mode().Type() != fs.ModeDevice {
			i.add(true, "the volume %s is not a block device on this host", volume)
			continue
		}
		u, err := user.Lookup(i.needs.User)
		i.add(err != nil || !passesTest(ctx, u, `test -r "$0" -a -w "$0"`, volume),
			"the user %s cannot write to the volume %s; create that system user, and give it the device with a udev rule", i.needs.User, volume)
		if i.needs.Formats {
			err := checkBlank(volume)
			i.add(err != nil, "%v", err)
		}
	}
}

func checkBlank(volume string) error {
	f, err := os.Open(volume)
	if err != nil {
		return err
	}
	defer f.Close()
	start := make([]byte, 4<<20)
	if _, err := io.ReadFull(f, start); err != nil {
		return fmt.Errorf("cannot read the volume %s: %w", volume, err)
	}
	if slices.Max(start) != 0 {
		return fmt.Errorf("the volume %s contains data; if that may be destroyed, run: dd if=/dev/zero of=%[1]s bs=1M count=4 conv=fsync", volume)
	}
	return nil
}

// createInstance runs "gausskit init --storage", whose own progress makes it repeatable, and discards its member file.
func createInstance(ctx context.Context, d *agent.Draft) error {
	const scratch = member.DefaultFile + ".instance"
	if err := atomicfile.Remove(scratch); err != nil {
		return err
	}
	if _, err := member.InitContext(ctx, scratch, d.InitOptions); err != nil {
		return err
	}
	return atomicfile.Remove(scratch)
}

// allowReservations gives the unpacked perctrl the capability to send SCSI commands, and lets only the server's group run it.
func allowReservations(n agent.Needs) error {
	owner, err := ownerOf(n.User)
	if err != nil {
		return err
	}
	helper := filepath.Join(n.Programs, "bin/perctrl")
	if err := os.Chown(helper, 0, owner.GID); err != nil {
		return err
	}
	if err := os.Chmod(helper, 0o750); err != nil {
		return err
	}
	// The attribute is a struct vfs_cap_data (linux/capability.h): the revision with its flags, and then the permitted set.
	const revision2, effective, rawIO = 0x02000000, 1, 17
	value := make([]byte, 20)
	binary.LittleEndian.PutUint32(value, revision2|effective)
	binary.LittleEndian.PutUint32(value[4:], 1<<rawIO)
	if err := unix.Setxattr(helper, "security.capability", value, 0); err != nil {
		return fmt.Errorf("cannot give CAP_SYS_RAWIO to %s: %w", helper, err)
	}
	return nil
}

// relist replaces the lists of DSS and of the database. That of the database comes last, because [observePool] reads it.
func relist(dataDir string, addresses []string) error {
	var hosts []netip.Addr
	for _, text := range addresses {
		address, err := netip.ParseAddr(text)
		if err != nil {
			return err
		}
		hosts = append(hosts, address)
	}
	dataDir = filepath.Clean(dataDir)
	if err := editAsOwner(dss.InstPath(dataDir+".dss"), func(text string) (string, error) { return withNodes(text, hosts) }); err != nil {
		return err
	}
	return editAsOwner(filepath.Join(dataDir, "postgresql.conf"), func(text string) (string, error) { return withURL(text, hosts) })
}

func editAsOwner(path string, change func(string) (string, error)) error {
	if err := privilege.As(privilege.Controller(path), func() error { return atomicfile.Edit(path, change) }); err != nil {
		return fmt.Errorf("cannot edit %s: %w", path, err)
	}
	return nil
}

// withNodes sets the hosts in the text of dss_inst.ini. All instances have the same port.
func withNodes(text string, hosts []netip.Addr) (string, error) {
	file := dss.ParseInst("", text)
	old, err := file.Nodes()
	if err != nil {
		return "", err
	}
	var nodes dss.Nodes
	for id, host := range hosts {
		nodes = append(nodes, dss.Instance{ID: id, Addr: netip.AddrPortFrom(host, old[0].Addr.Port())})
	}
	err = file.Set("DSS_NODES_LIST", nodes.String())
	return file.String(), err
}

// withURL is like [withNodes], for postgresql.conf.
func withURL(text string, hosts []netip.Addr) (string, error) {
	file := conf.Parse("", text)
	setting, _ := file.Get(dms.ParamURL) // an empty value is reported below
	old, err := dms.Parse(setting.Value)
	if err != nil || len(old.Instances) == 0 {
		return "", errors.Join(fmt.Errorf("%s lists no instances", dms.ParamURL), err)
	}
	var addresses []netip.AddrPort
	for _, host := range hosts {
		addresses = append(addresses, netip.AddrPortFrom(host, old.Instances[0].Addr.Port()))
	}
	err = file.Set(dms.ParamURL, dms.URLOfAddrs(addresses...).String())
	return file.String(), err
}
