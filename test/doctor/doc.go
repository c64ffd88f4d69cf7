// Package doctor tests "drover doctor" on directors that run the real ip_vs and keepalived, and a
// real server's tunnels behind them. run.sh runs the tests in a virtual machine; they leave their
// namespaces behind, because it is thrown away.
package doctor
