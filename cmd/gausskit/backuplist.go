// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

func (p *program) backupListCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "Show the backups, and the times to which they can be restored",
		Long: "Show the backups in backupRepository, and the times to which they can be restored. The command needs only the\n" +
			"member file. On a host without a database, it shows the backups that setup.restore would read.",
		Example: "  gausskit backup list",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := p.localMember(cmd)
			if err != nil {
				return err
			}
			ctx, stop := interruptible(cmd.Context())
			defer stop()
			list, err := cfg.ListBackups(ctx)
			if err != nil {
				return configUsage(err)
			}
			if p.options.output == outputJSON {
				return p.writeJSON(list)
			}
			_, err = io.WriteString(p.out, p.backupListText(list, restoresInPlace(&cfg)))
			return err
		},
	}
}

// restoresInPlace reports whether "gausskit restore" applies to a member's cluster, as far as its host shows.
func restoresInPlace(c *member.Config) bool {
	_, err := os.Stat(filepath.Join(c.DataDir, "PG_VERSION"))
	hasDatabase := !errors.Is(err, fs.ErrNotExist)
	return hasDatabase && c.BackupRepository.Location != "" && c.Settings.Arbitration != ha.ArbitrationStorage
}

func (p *program) backupListText(list member.BackupList, inPlace bool) string {
	var w strings.Builder
	format := func(t time.Time) string { return t.Local().Format(repository.TimeLayout) }
	fmt.Fprintln(&w, plain(list.Location))
	if len(list.Archives) == 0 {
		return w.String() + "no backups\n"
	}
	for _, a := range list.Archives {
		fmt.Fprintf(&w, "\narchive %s", a.Name)
		if a.Current {
			w.WriteString(" (this database)")
		}
		w.WriteString("\n")
		if len(a.Backups) == 0 {
			w.WriteString(cmp.Or(plain(a.Problem), "no backups") + "\n")
			continue
		}
		for _, period := range a.Periods {
			fmt.Fprintf(&w, "restorable from %s to %s\n", format(period.From), format(period.To))
		}
		for _, period := range a.Overlaps {
			fmt.Fprintf(&w, "needs --archive from %s to %s, when the cluster may have had another database\n", format(period.From), format(period.To))
		}
		t := table{head: []string{"BACKUP", "FINISHED", "DATABASE", "TYPE"}}
		for _, b := range a.Backups {
			kind := "incremental"
			if b.Full {
				kind = "full"
			}
			if b.Abandoned {
				kind += ", abandoned by a failover"
			}
			if b.Damaged {
				kind += ", has damaged pages"
			}
			if b.Incomplete {
				kind += ", not restorable: lacks files"
			}
			if b.Omitted != "" {
				kind += ", not restorable: lacks the tablespace in " + plain(b.Omitted)
			}
			t.add(cell{text: plain(b.Label)}, cell{text: format(b.Finished)}, cell{text: fmt.Sprintf("%d MiB", b.Size>>20)}, cell{text: kind})
		}
		t.write(p, &w)
	}
	advice := "To restore everything into a new cluster, set setup.restore.cluster."
	if inPlace {
		advice = "To restore everything, run gausskit restore --to latest."
	}
	return w.String() + "\nA restore to a time needs a later commit in the same period.\n" + advice + "\n"
}
