// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import "time"

// Random numbers are computed from a key instead of being read from one shared sequence. A number
// depends on the seed, on its member and purpose, and on how many such numbers were drawn before.
// Removing one fault from a schedule therefore leaves most other events unchanged.

// drawing is the purpose of a random number.
type drawing uint8

const (
	drawClock drawing = iota
	drawStore
	drawReply
	drawWatch
	drawEngine
	drawObserve
	drawFate
	drawNet
	drawAck
	drawWrite
	drawRow
	drawHook
	drawMisc
	numDraws
)

// mix is the finaliser of splitmix64, which turns a counter into noise.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// draw returns the next random number for a member, the store or the client.
func (c *Cluster) draw(who int, what drawing) uint64 {
	key := who*int(numDraws) + int(what)
	c.draws[key]++
	return mix(c.opt.Seed ^ mix(uint64(key)<<32|uint64(c.draws[key])))
}

// span picks a random duration between lo and hi, favouring short ones.
func (c *Cluster) span(who int, what drawing, lo, hi time.Duration) int64 {
	x := c.draw(who, what)
	f, g := x>>44, x>>24&0xfffff // two numbers below 2^20
	return int64(lo) + int64(hi-lo)*int64(min(f, g))>>20
}

// chance returns true with probability 1/n.
func (c *Cluster) chance(who int, what drawing, n uint64) bool { return c.draw(who, what)%n == 0 }
