//go:build race

package tcp

// raceDetector leaves reads and writes to package net, which reports to the detector what they touch and what they order.
const raceDetector = true
