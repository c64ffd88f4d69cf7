//go:build wrongclock

package main

import _ "github.com/drover-lvs/drover/test/binary/clock" // lets tests shift the program's clock
