// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/version"
)

// initCommand is "gausskit init".
type initCommand struct {
	*program

	file        member.InitOptions
	fence       fenceFlags
	secretsOnly bool
	partner     string
	trialDir    string
}

func (p *initCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "init [NAME=HOST...]",
		Short: "Write this host's member file, and generate the cluster's secrets",
		Long: "Write this host's member file. List all members of the new cluster, or none for a single member on 127.0.0.1.\n\n" +
			"Run the command on the first member's host, where it also generates passwords and an API token in the directory\n" +
			"\"secrets\" next to the file. Copy that directory to the other hosts, and run the same command there.\n\n" +
			"Two members stop accepting writes when either host fails, unless they have --witness or --fence-agent. A witness is a\n" +
			"third host without a database. Run the same command there too; of the secrets, it needs only that of the store.\n\n" +
			"--dcf creates a DCF group of openGauss servers. --adopt describes a running openGauss cluster instead of a new one.\n" +
			"It takes the members from the XML file of OM's installation, and the settings from this host's server.\n\n" +
			"--storage creates an openGauss cluster on shared storage, including this host's instance. Run it on one host\n" +
			"after the other, before any member starts. --storage-trial creates two such members on this machine.\n\n" +
			"For a second site, run --partner with its members on each existing host, and then --standby-of on each new one;\n" +
			"see docs/operate/second-site.md.\n\n" +
			"--tls encrypts client connections, replication and the API, and is recommended. To turn it on in an existing cluster,\n" +
			"begin with --secrets-only; see docs/deploy/security.md.\n\n" +
			"--timing sets how long a primary may be silent before it is replaced. With three or more members, that is 0.4 s\n" +
			"(fast), 1 s (default), 3 s (balanced) or 10 s (careful). Choose balanced for virtual machines and shared networks,\n" +
			"and careful if the machines are live-migrated.",
		Example: "  gausskit init --tls --cluster orders m1=10.0.0.11 m2=10.0.0.12 m3=10.0.0.13\n" +
			"  gausskit init --tls --cluster orders m1=10.0.0.11 m2=10.0.0.12 --witness w1=10.0.0.13\n" +
			"  gausskit init --adopt /opt/software/cluster.xml\n  gausskit init --cluster test -c member.yaml --data-dir data",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := p.options.complete(cmd, p.env); err != nil {
				return err
			}
			if err := checkInitFlags(cmd.Flags(), len(args) > 0); err != nil {
				return usage(err)
			}
			split := func(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }
			p.file.Members = split(strings.Join(args, ","))
			path := cmp.Or(p.options.config, defaultConfig)
			if p.secretsOnly && len(args) > 0 {
				return usage(errors.New("--secrets-only takes no members, because it uses the existing member file"))
			} else if p.secretsOnly {
				return p.initSecrets(path)
			}
			if p.partner != "" {
				return p.initPartner(path)
			}
			if p.options.cluster+p.file.Adopt+p.file.StandbyOf == "" {
				return usage(errors.New("name the new cluster with --cluster"))
			}
			p.file.Cluster = p.options.cluster
			p.file.Prefix = p.options.prefix
			p.file.Etcd = split(p.options.etcd)
			p.applyDefaults(cmd.Flags().Changed)
			if p.file.StorageTrial {
				path = filepath.Join(p.trialDir, "m1.yaml")
			}
			return p.initMember(cmd.Context(), path, p.file)
		},
	}
	f := cmd.Flags()
	p.fence.register(f)
	f.StringVar(&p.file.Name, "name", "", "this host's `member` (default: the one with an address of this host)")
	f.StringVar(&p.file.Witness, "witness", "", "add a host without a database as `NAME=HOST`, so that two members survive the loss of either host")
	f.TextVar(&p.file.Engine, "engine", member.PostgreSQL, "`type` of database server: postgresql or opengauss")
	f.StringVar(&p.file.Timing, "timing", "default", "timing `profile`: fast, default, balanced or careful")
	f.BoolVar(&p.file.TLS, "tls", false,
		"encrypt clients, replication and the API with the cluster's own certificate authority, and generate a secret for each purpose")
	f.BoolVar(&p.file.DCF, "dcf", false, "create a DCF group, in which the openGauss servers elect the primary")
	f.StringVar(&p.file.Adopt, "adopt", "", "describe the running openGauss cluster that OM installed from this XML `file`")
	f.StringSliceVar(&p.file.Volumes, "storage", nil, "create a cluster on shared storage, with these blank `devices`: one for data, and optionally one for WAL")
	f.StringVar(&p.trialDir, "storage-trial", "", "create two members on shared storage in this `directory`, with plain files as volumes")
	f.StringVar(&p.partner, "partner", "", "add a second site with this `name` and the listed members to the existing member file")
	f.StringVar(&p.file.StandbyOf, "standby-of", "", "create a member of the second site that this member `file` of the first site names")
	f.BoolVar(&p.secretsOnly, "secrets-only", false, "add the authority and the secrets of --tls beside an existing member file, which stays unchanged")
	f.StringArrayVar(&p.file.DatabaseOptions, "init-option", nil, "an `option` for initdb or gs_initdb, such as --init-option=--locale=zh_CN.UTF-8; repeatable")
	f.StringVar(&p.file.Compatibility, "compatibility", "",
		"SQL dialect of the openGauss database, which cannot be changed later: `mode` A (Oracle; the default), B (MySQL), C (Teradata), D (SQL Server) or PG")
	f.IntVar(&p.file.Port, "port", 5432, "`port` of the database servers")
	f.StringVar(&p.file.DataDir, "data-dir", member.DefaultDataDir, "the server's data `directory`")
	f.StringVar(&p.file.Programs, "programs", "", "`directory` of the PostgreSQL binaries or the openGauss installation (default: detected)")
	return cmd
}

// applyDefaults sets the options whose defaults depend on other options.
func (p *initCommand) applyDefaults(given func(flag string) bool) {
	if p.file.Adopt != "" && !given("port") {
		p.file.Port = 0
	}
	if p.file.Adopt+p.file.StandbyOf != "" && !given("data-dir") {
		p.file.DataDir = ""
	}
	p.file.StorageTrial = p.trialDir != ""
	p.file.Report = func(line string) { fmt.Fprintln(p.errOut, plain(line)) }
	needsOpenGauss := p.file.DCF || p.file.StorageTrial || len(p.file.Volumes) > 0
	if needsOpenGauss && !given("engine") {
		p.file.Engine = member.OpenGauss
	}
	if p.file.Engine == member.OpenGauss && p.file.Adopt == "" {
		p.file.Programs = cmp.Or(p.file.Programs, p.env("GAUSSHOME")) // a systemd service does not inherit the variable
	}
}

func (p *initCommand) initMember(ctx context.Context, path string, o member.InitOptions) (err error) {
	if o.DataDir != "" {
		if o.DataDir, err = filepath.Abs(o.DataDir); err != nil {
			return err
		}
	}
	if o.Fence, err = p.fence.section(); err != nil {
		return usage(err)
	}
	cfg, err := member.InitContext(ctx, path, o)
	switch {
	case errors.Is(err, fs.ErrExist) && o.TLS:
		return &codedError{exitRefused, fmt.Errorf("%w. To add TLS to an existing cluster, see docs/deploy/security.md", err)}
	case errors.Is(err, fs.ErrExist):
		return &codedError{exitRefused, err}
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w; run the command as root, or choose other locations with -c and --data-dir", err)
	case err != nil:
		return configUsage(err)
	}
	for _, w := range cfg.Warnings() {
		fmt.Fprintln(p.errOut, "warning:", w)
	}
	p.warnOfDefaults(&cfg, o)
	if p.options.output == outputJSON {
		return p.writeJSON(cfg)
	}
	if o.StorageTrial {
		return p.describeTrial(filepath.Dir(path))
	}
	if cfg.Witness {
		fmt.Fprintf(p.out, "Wrote %s for witness %s of cluster %s.\n", path, cfg.Name, cfg.Cluster)
		return p.describeStart("witness", path, true)
	}
	fmt.Fprintf(p.out, "Wrote %s for member %s of cluster %s.\n", path, cfg.Name, cfg.Cluster)
	fmt.Fprintf(p.out, "The passwords and the status page's token are in %s.\n", filepath.Dir(cfg.Replication.Password.File))
	isFirst := len(o.Members) > 1 && strings.HasPrefix(strings.ToLower(o.Members[0]), string(cfg.Name)+"=")
	if o.Adopt != "" {
		fmt.Fprintln(p.out, "All hosts need the same copy of that directory. The manager only observes its server until you run gausskit take-over.")
	} else if isFirst {
		fmt.Fprintln(p.out, "Copy that directory to the other hosts, and run the same command there.")
	}
	if o.Witness != "" {
		secret := cmp.Or(cfg.Store.Embedded.Secret.File, cfg.Replication.Password.File)
		fmt.Fprintf(p.out, "The witness needs only %s. Copy that file to its host, and run the same command there.\n", secret)
	}
	if len(o.Volumes) > 0 {
		fmt.Fprintln(p.out, "Start no member until the command has finished on all hosts.")
	}
	if o.StandbyOf != "" {
		fmt.Fprintf(p.out, "When this site has its copy, run on a member of %s: gausskit sdr start -m primary\n", cfg.StandbyOf.Cluster)
	}
	if cfg.TLS.CA != "" {
		fmt.Fprintf(p.out, "Clients verify the servers with %s.\n", cfg.TLS.CA)
	}
	return p.describeStart("member", path, cfg.Engine == member.PostgreSQL)
}

// describeStart prints the command that starts a member or a witness.
func (p *initCommand) describeStart(kind, path string, asService bool) error {
	start := "gausskit member -c " + path
	if path == defaultConfig && asService {
		start = "systemctl enable --now gausskit-member"
	}
	_, err := fmt.Fprintf(p.out, "To start this %s, run: %s\n", kind, start)
	return err
}

// warnOfDefaults reports the consequences of what the options left open.
func (p *initCommand) warnOfDefaults(cfg *member.Config, o member.InitOptions) {
	switch {
	case cfg.Witness:
	case cfg.Settings.Arbitration != ha.ArbitrationGrant || cfg.Settings.Durability.K > 0 || cfg.Tags.Cascade:
	case o.Adopt != "":
		fmt.Fprintln(p.errOut, "warning: the server's commits wait for no standby, so a failover can lose writes; see docs/start/modes.md")
	case len(o.Members) == 2:
		fmt.Fprintln(p.errOut, "warning: with two members the file uses asynchronous replication, so a failover can lose writes; see docs/start/modes.md")
	}
	if cfg.Engine == member.OpenGauss && cfg.Server.Programs == "" {
		fmt.Fprintln(p.errOut, "warning: without --programs or $GAUSSHOME the file names no installation of openGauss; set server.programs before you start the member")
	}
}

func (p *initCommand) initSecrets(path string) error {
	created, err := member.InitSecrets(path)
	switch {
	case err != nil:
		return configUsage(err)
	case p.options.output == outputJSON:
		return p.writeJSON(map[string][]string{"created": append([]string{}, created...)})
	case len(created) > 0:
		fmt.Fprintf(p.out, "Created %s.\nCopy that directory to the other hosts before you run the same command there.\n", strings.Join(created, ", "))
	default:
		fmt.Fprintln(p.out, "This host has the authority and all secrets.")
	}
	_, err = fmt.Fprintln(p.out, "The next steps are in docs/deploy/security.md#turn-on-tls-in-a-running-cluster.")
	return err
}

// configUsage gives an error in the member file the exit code of a usage error.
func configUsage(err error) error {
	if errors.Is(err, member.ErrConfig) {
		return usage(err)
	}
	return err
}

func (p *program) versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Show the version of this program",
		Args:  noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := p.options.complete(cmd, p.env); err != nil {
				return err
			}
			platform := runtime.GOOS + "/" + runtime.GOARCH
			if p.options.output == outputJSON {
				return p.writeJSON(map[string]string{"version": version.String(), "go": runtime.Version(), "platform": platform})
			}
			_, err := fmt.Fprintf(p.out, "gausskit version %s (%s, %s)\n", version.String(), runtime.Version(), platform)
			return err
		},
	}
}
