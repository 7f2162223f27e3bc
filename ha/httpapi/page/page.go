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

// scripts stand in the document in this order: each uses the ones before it.
var scripts = [...]string{"dom.js", "api.js", "judge.js", "view.js", "orders.js", "main.js"} // read-only

// Handler serves the page. The API has to be reached at api/v1/ beside it.
func Handler() http.Handler {
	document, policy := assemble()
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
		_, _ = w.Write(document) // a browser that has gone needs no page
	})
}

// assemble puts style and scripts into the document, and says by their hashes that a
// browser runs nothing else: a text from a cluster cannot become a script.
func assemble() (document []byte, policy string) {
	style := read("page.css")
	var script []byte
	for _, name := range scripts {
		script = append(script, read(name)...)
	}
	document = bytes.Replace(read("page.html"), []byte("<style></style>"), tagged("style", style), 1)
	document = bytes.Replace(document, []byte("<script></script>"), tagged("script", script), 1)
	policy = fmt.Sprintf("default-src 'none'; connect-src 'self'; img-src data:; style-src %s; script-src %s; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
		hashOf(style), hashOf(script))
	return document, policy
}

func read(name string) []byte {
	text, err := site.ReadFile("site/" + name)
	if err != nil {
		return nil // TestPage asks for each
	}
	return text
}

func tagged(tag string, text []byte) []byte {
	return fmt.Appendf(nil, "<%s>%s</%s>", tag, text, tag)
}

func hashOf(text []byte) string {
	sum := sha256.Sum256(text)
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
