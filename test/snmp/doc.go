// Package snmp compares Drover's SNMP with keepalived's. Each runs on the same file beside Debian's
// snmpd, and the judges are snmpwalk and snmptrapd. The tests of virtual servers need ip_vs, so
// run.sh runs them in a virtual machine.
package snmp
