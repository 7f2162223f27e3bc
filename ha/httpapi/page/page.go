// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package page

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
)

//go:embed site
var site embed.FS // read-only

// Handler serves a member's web page. The API must be reachable at the relative path api/v1/.
func Handler() http.Handler {
	return serve(read("page.html"), read("page.css", "dashboard.css"),
		read("dom.js", "api.js", "dialog.js", "judge.js", "view.js", "summary.js", "activity.js", "orders.js", "main.js"))
}

// Monitor serves the monitor's web page. The page needs the API of package monitorapi at the relative
// path api/v1/.
func Monitor() http.Handler {
	return serve(read("monitor/page.html"), read("page.css", "monitor/page.css"),
		read("dom.js", "api.js", "dialog.js", "monitor/view.js", "monitor/tree.js", "monitor/actions.js", "monitor/main.js"))
}

func serve(html, style, script []byte) http.Handler {
	document, policy := assemble(html, style, script)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, "the page is read-only", http.StatusMethodNotAllowed)
			return
		}
		h := w.Header()
		h.Set("Content-Type", "text/html; charset=utf-8")
		h.Set("Content-Length", strconv.Itoa(len(document)))
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		_, _ = w.Write(document) // fails only if the browser has disconnected
	})
}

// assemble inlines the style and the scripts, and returns a Content-Security-Policy that allows
// only their hashes. Text from a cluster therefore cannot run as a script.
func assemble(html, style, script []byte) (document []byte, policy string) {
	document = bytes.Replace(html, []byte("<style></style>"), tagged("style", style), 1)
	document = bytes.Replace(document, []byte("<script></script>"), tagged("script", script), 1)
	policy = fmt.Sprintf("default-src 'none'; connect-src 'self'; img-src data:; style-src %s; script-src %s; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
		hashOf(style), hashOf(script))
	return document, policy
}

// read concatenates files. Each script uses the ones before it.
func read(names ...string) []byte {
	var all []byte
	for _, name := range names {
		text, _ := site.ReadFile("site/" + name) // the browser tests fail if a file is missing
		all = append(all, text...)
	}
	return all
}

func tagged(tag string, text []byte) []byte {
	return fmt.Appendf(nil, "<%s>%s</%s>", tag, text, tag)
}

func hashOf(text []byte) string {
	sum := sha256.Sum256(text)
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
