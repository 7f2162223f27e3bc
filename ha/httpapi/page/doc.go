// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package page is the web page on which an operator inspects and operates clusters. It uses
// the API of package httpapi, which also serves it:
//
//	api, err := httpapi.New(httpapi.Config{Node: node, Page: page.Handler()})
//
// The page is a single document. It loads no external resources and runs only its own scripts.
package page
