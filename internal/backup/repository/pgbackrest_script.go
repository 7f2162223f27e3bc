// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"path/filepath"

	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// scriptHead begins a script, and sets its variable "archive" to the system identifier.
func (s Setup) scriptHead() string {
	return "# gausskit writes this file from backupRepository in the member file.\nset -eu\n" +
		"archive=$(od -An -N8 -tu8 " + quote.Shell(s.controlFile()) + ")\narchive=${archive##* }\n" + s.permitFunction()
}

// scriptTail ends a script. It calls the script's function "run", and keeps [archiver.ErrorFile] current.
func (s Setup) scriptTail() string {
	return "error=" + quote.Shell(filepath.Join(s.RunDir, archiver.ErrorFile)) + `
set +e
output=$(set -e; run "$@" 2>&1)
status=$?
[ $status != 0 ] || { rm -f "$error"; exit 0; }
printf '%s\n' "$output" | tee "$error" >&2
[ $status != ` + restore.ExitArchiveNotReady + ` ] || exit $status
exit 1
`
}

// permitFunction returns the script's function "permitted", which fails unless the member may write to the archive.
func (s Setup) permitFunction() string {
	return "permitted() {\n\t{ read -r permit <" + quote.Shell(s.permitFile()) + "; } 2>/dev/null || permit=\n" +
		"\t[ \"$permit\" != " + quote.Shell(s.permit("")) + "\"$archive\" ] || return 0\n" +
		"\techo \"the manager has not confirmed that the archive $archive exists, and that this member owns it\"\n" +
		"\texit " + restore.ExitArchiveNotReady + "\n}\n"
}

func (p pgBackRest) Script() string {
	text := p.scriptHead()
	for _, variable := range p.command().Env {
		text += "export " + quote.Shell(variable) + "\n"
	}
	return text + `run() { [ "${1-}" != archive-push ] || permitted; exec ` + quote.Shell(p.Program) + ` --no-config --stanza="$archive" "$@"; }
[ "${1-}" = archive-push ] || run "$@"
` + p.scriptTail()
}
