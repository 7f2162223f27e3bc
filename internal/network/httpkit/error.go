// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpkit

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
)

// Error is the response to a request that failed.
type Error struct {
	Code    Code   `json:"code"`
	Message string `json:"message"`
	Do      string `json:"do"` // suggested action
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Errorf returns an error with a suggested action.
func Errorf(code Code, do, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...), Do: do}
}

// Code classifies an error for programs. Each code maps to one HTTP status.
type Code string

// The error codes. Package httpapi documents them.
const (
	CodeInvalid      Code = "invalid"
	CodeUnauthorized Code = "unauthorized"
	CodeForbidden    Code = "forbidden"
	CodeNotFound     Code = "not found"
	CodeMethod       Code = "method"
	CodeRefused      Code = "refused"
	CodeStale        Code = "stale"
	CodeTooLarge     Code = "too large"
	CodeMediaType    Code = "media type"
	CodeTooMany      Code = "too many"
	CodeFailed       Code = "failed"
	CodeUnavailable  Code = "unavailable"
)

// StatusOf returns the HTTP status for an error code.
func StatusOf(c Code) int {
	switch c {
	case CodeInvalid:
		return http.StatusBadRequest
	case CodeUnauthorized:
		return http.StatusUnauthorized
	case CodeForbidden:
		return http.StatusForbidden
	case CodeNotFound:
		return http.StatusNotFound
	case CodeMethod:
		return http.StatusMethodNotAllowed
	case CodeRefused, CodeStale:
		return http.StatusConflict
	case CodeTooLarge:
		return http.StatusRequestEntityTooLarge
	case CodeMediaType:
		return http.StatusUnsupportedMediaType
	case CodeTooMany:
		return http.StatusTooManyRequests
	case CodeUnavailable:
		return http.StatusServiceUnavailable
	}
	return http.StatusInternalServerError
}

// WriteError sends an error response, with the HTTP status and headers that match the error code.
func WriteError(w http.ResponseWriter, code Code, body any) {
	switch code {
	case CodeUnauthorized:
		w.Header().Set("WWW-Authenticate", "Bearer")
	case CodeTooMany, CodeUnavailable:
		w.Header().Set("Retry-After", "1")
	}
	WriteJSON(w, StatusOf(code), body)
}

// NoRoute returns the error for a request that matches no route in mux except the catch-all pattern
// "/". If other methods are allowed for the path, it sets the Allow header. The advice argument is
// the suggested action for an unknown path.
func NoRoute(w http.ResponseWriter, r *http.Request, mux *http.ServeMux, advice string) *Error {
	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPatch, http.MethodPut, http.MethodDelete} {
		other := r.Clone(r.Context())
		other.Method = method
		if _, pattern := mux.Handler(other); pattern != "/" {
			w.Header().Add("Allow", method)
		}
	}
	if w.Header().Get("Allow") != "" {
		return Errorf(CodeMethod, "use another method", "method %s is not allowed for this path", r.Method)
	}
	return Errorf(CodeNotFound, advice, "no such path")
}

// WriteJSON sends a value with a Content-Length, so that the connection can be reused.
func WriteJSON(w http.ResponseWriter, status int, v any) {
	var body bytes.Buffer
	enc := json.NewEncoder(&body)
	if err := enc.Encode(v); err != nil {
		http.Error(w, "cannot encode the response as JSON", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(body.Len()))
	w.WriteHeader(status)
	_, _ = w.Write(body.Bytes()) // fails only if the client has disconnected
}
