// Package twin compares Drover's VRRP over time with keepalived's.
//
// Each program runs on a host of its own, and the two hosts are twins: network namespaces with the
// same links, addresses and neighbours (host.go). Both get the steps of a scenario (scenario.go),
// which a seed generates (choices.go, generate.go) or testdata has kept. After each step the test
// waits until both hosts have settled, and compares what it observes (observe.go, play.go).
// allowed.go lists the differences that we mean. Drover must also agree with a model (expect.go),
// so that no allowance can hide a lost or stray VIP, route or rule.
//
// Any other difference counts if it persists and repeats at a slower pace; it is then shrunk
// (shrink.go), and printed as a file for testdata. One that does not repeat is timing noise, and is
// only printed.
//
// make test-twin runs a few fixed seeds against Debian 12's and Debian 13's keepalived. make
// soak-twin runs testdata and fresh seeds.
//
// keepalived needs ip_vs for pools and the first network namespace for tracked processes, so test/kernel
// compares those in the virtual machine.
package twin
