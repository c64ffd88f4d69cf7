// Package lamp tests the site of docs/guide/lamp.md on Debian machines (make test-lamp), and measures how it scales
// (make bench-lamp).
package lamp
