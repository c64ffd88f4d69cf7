//go:build vitals

package main

import "github.com/drover-lvs/drover/test/binary/vitals"

func init() { go vitals.Serve() } // lets tests read the program's heap and goroutines
