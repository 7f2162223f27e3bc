// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite"
)

// toolSites are clusters that openGauss's own tools manage. Their programs are run over ssh.
type toolSites struct {
	xml, theirXML      string
	user, passwordFile string
	password           string // set by --password, a flag that is always rejected
	disasterType       string
	// storage is the kind of shared storage. It is empty for streaming clusters.
	storage gssdr.Storage
	// sockets is a private directory for ssh's shared connections. If it is empty, none are shared.
	sockets string
}

func (f *toolSites) add(flags *pflag.FlagSet) {
	flags.StringVarP(&f.xml, "xml", "X", "", "installation XML `file` of this cluster, if openGauss's own tools manage it")
	flags.StringVar(&f.theirXML, "partner-xml", "", "installation XML `file` of the cluster at the other site")
	flags.StringVarP(&f.user, "user", "U", "", "with -X: database `user` with the REPLICATION attribute, which the standby site uses to stream")
	flags.StringVar(&f.passwordFile, "password-file", "", "with -X: `file` whose first line is the user's password (default: prompt for it)")
	flags.StringVarP(&f.password, "password", "W", "", "")
	_ = flags.MarkHidden("password") // cannot fail, because the flag was added above
	flags.StringVar(&f.disasterType, "disaster_type", "", "with -X and shared storage: how WAL reaches the other site, "+
		string(gssdr.Dorado)+" or "+string(gssdr.Stream)+" (default: unchanged, or "+string(gssdr.Dorado)+")")
}

// toolSites returns the sites that the flags select. The second site is nil if the flags do not
// name one.
func (p *sdrCommands) toolSites(ctx context.Context) (local, other sdr.Site, err error) {
	if p.sites.password != "" {
		return nil, nil, usage(errors.New("-W: a password on the command line is visible to every user of this host; use --password-file, or type it at the prompt"))
	}
	login := sync.OnceValues(p.login)
	ours, err := installation(p.sites.xml)
	if err != nil {
		return nil, nil, err
	}
	if err := p.findStorage(ctx, ours); err != nil {
		return nil, nil, err
	}
	if p.sites.theirXML == "" {
		local, err = omsite.New(p.toolConfig(ours, p.sites.name, login))
		return local, nil, err
	}
	theirs, err := installation(p.sites.theirXML)
	if err != nil {
		return nil, nil, err
	}
	if (ours.DSSHome == "") != (theirs.DSSHome == "") {
		return nil, nil, usage(fmt.Errorf("only one of %s and %s is on shared storage (enable_dss): either both or neither must use it", ours.Name, theirs.Name))
	}
	if err := disambiguate(&ours, &theirs); err != nil {
		return nil, nil, usage(fmt.Errorf("%s and %s: %w", p.sites.xml, p.sites.theirXML, err))
	}
	if local, err = omsite.New(p.toolConfig(ours, theirs.Name, login)); err != nil {
		return nil, nil, err
	}
	other, err = omsite.New(p.toolConfig(theirs, ours.Name, login))
	return local, other, err
}

// disambiguate checks that two files describe different clusters. Two clusters may have the same
// name; in that case the address of each cluster's first server is appended to its name.
func disambiguate(a, b *gssdr.Installation) error {
	for _, s := range a.Servers {
		same := func(o gssdr.Server) bool {
			return o.SSHIP == s.SSHIP && cmp.Or(o.SSHPort, 22) == cmp.Or(s.SSHPort, 22)
		}
		if slices.ContainsFunc(b.Servers, same) {
			return fmt.Errorf("both XML files list the host %s (in sshIp1 or backIp1), but the two sites cannot share a host", s.SSHIP)
		}
	}
	if a.Name == b.Name {
		a.Name += "-" + a.Servers[0].SSHIP.String()
		b.Name += "-" + b.Servers[0].SSHIP.String()
	}
	return nil
}

// silentMachine is how long it takes to detect a host that drops all packets.
const silentMachine = 10 * time.Second

// sitesTimeout is the timeout for a query of both sites.
func sitesTimeout(local sdr.Site) time.Duration {
	if _, overSSH := local.(*omsite.Site); overSSH {
		return 2*readTimeout + silentMachine // querying a hung server takes 15 s
	}
	return readTimeout
}

// systemUser returns the operating system user that runs this command. ssh logs in as the same
// user.
func (p *sdrCommands) systemUser() string {
	if me, err := user.Current(); err == nil {
		return me.Username
	}
	return p.env("USER")
}

// findStorage determines how a shared-storage cluster's WAL reaches the other site. As with gs_ddr,
// only the start task takes this from the command line; other tasks query the cluster.
func (p *sdrCommands) findStorage(ctx context.Context, x gssdr.Installation) error {
	given := gssdr.Storage(p.sites.disasterType)
	switch {
	case given != "" && given != gssdr.Dorado && given != gssdr.Stream:
		return usage(fmt.Errorf("--disaster_type %q: want %s or %s", given, gssdr.Dorado, gssdr.Stream))
	case x.DSSHome == "" && given != "":
		return usage(fmt.Errorf("--disaster_type is for clusters on shared storage, but the file of %s does not set enable_dss", x.Name))
	case x.DSSHome == "":
		return nil
	case given != "":
		p.sites.storage = given
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout+silentMachine)
	defer cancel()
	found, err := omsite.FindStorage(ctx, p.toolConfig(x, "", nil))
	if err != nil {
		return fmt.Errorf("%w: give --disaster_type", err)
	}
	p.sites.storage = cmp.Or(found, gssdr.Dorado)
	return nil
}

func installation(file string) (x gssdr.Installation, err error) {
	text, err := os.ReadFile(file)
	if err == nil {
		x, err = gssdr.ParseInstallation(file, text)
	}
	if err != nil {
		return x, usage(err)
	}
	return x, nil
}

func (p *sdrCommands) toolConfig(x gssdr.Installation, partner string, login func() (gssdr.Login, error)) omsite.Config {
	c := omsite.ConfigOf(x, omsite.InstallationOptions{User: p.systemUser(), SocketDir: p.sites.sockets})
	c.Storage, c.Partner = p.sites.storage, partner
	c.Login = func(context.Context) (gssdr.Login, error) { return login() }
	if p.exec != nil {
		c.Exec, c.Parallel = p.exec, 0
	}
	return c
}

// login determines the credentials that the standby site uses to replicate from the primary site.
func (p *sdrCommands) login() (gssdr.Login, error) {
	if p.sites.user == "" {
		return gssdr.Login{}, usage(errors.New("the replication user is missing: use -U with a user that has the REPLICATION attribute"))
	}
	password, err := p.readPassword()
	if err != nil {
		return gssdr.Login{}, err
	}
	return gssdr.NewLogin(p.sites.user, password)
}

func (p *sdrCommands) readPassword() (string, error) {
	if p.sites.passwordFile != "" {
		text, err := os.ReadFile(p.sites.passwordFile)
		line, _, _ := strings.Cut(string(text), "\n")
		return strings.TrimSuffix(line, "\r"), err
	}
	question := fmt.Sprintf("Password of %s: ", plain(p.sites.user))
	in, ok := p.in.(*os.File)
	if !ok || !p.screen.in {
		return p.ask(question)
	}
	fmt.Fprint(p.errOut, question)
	text, err := term.ReadPassword(int(in.Fd()))
	fmt.Fprintln(p.errOut)
	return string(text), err
}
