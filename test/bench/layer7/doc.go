// Package layer7 measures the CPU time, memory and latency of drover proxy, beside nginx and HAProxy.
//
// It is built with the tag bench. make bench-proxy builds drover, and runs it in namespaces of its own.
package layer7
