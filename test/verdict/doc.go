// Package verdict judges the director's verdict by what real clients get.
//
// A seed draws a [Scenario]: a site, and one or two changes from building blocks. A trial builds
// the site in a new lab, runs clients, makes the changes, and records the clients' results and the
// verdicts. The clients' results are the truth: see [Trial.Truth]. [Trial.Marks] scores the
// verdicts, and [Report] adds up the scores.
//
// To add a building block, write a function that returns a [Change], and list it in blocks, or in reported if it
// comes from a user's report. To add a problem's code, list it in claims.
package verdict
