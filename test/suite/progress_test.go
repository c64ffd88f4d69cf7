package main

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProgress(slice{commands: run("go test -skip=Slow ./a ./b")}, []test{
			{folder: "a", name: "TestOne"},
			{folder: "a", name: "TestSlow"},
			{folder: "b", name: "TestOne"},
			{folder: "c", name: "TestOne"},
		})

		var out strings.Builder
		stop := p.show(&out)
		time.Sleep(progressInterval + time.Second)

		p.add(event{Action: "start", Package: module + "a"})
		p.add(event{Action: "start", Package: module + "b"})
		p.add(event{Action: "pass", Package: module + "a", Test: "TestOne/row"})
		time.Sleep(progressInterval)

		p.add(event{Action: "fail", Package: module + "a", Test: "TestOne"})
		p.add(event{Action: "fail", Package: module + "a"})
		time.Sleep(progressInterval)

		stop()
		time.Sleep(progressInterval)

		equal(t, "lines", `0:20    0 of 2 tests done, compiling
0:40    0 of 2 tests done, in a and 1 more
1:00    1 of 2 tests done, in b
`, out.String())
	})
}
