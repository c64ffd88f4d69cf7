// Package doctor tests "drover doctor" on directors that run the real ip_vs and keepalived. run.sh runs the tests in a
// virtual machine; they leave their namespaces behind, because the machine is thrown away.
package doctor
