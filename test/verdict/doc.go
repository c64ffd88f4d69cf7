// Package verdict judges the director's verdict and its messages by what real clients get.
//
// A seed draws a [Scenario]: a site with a [Protocol], the [Habit]s of its clients, and up to two changes from
// building blocks. A trial builds the site in a new lab, runs clients, makes the changes, and records the clients'
// results, the verdicts and the web hook's messages. The clients' results are the truth: see [Trial.Truth].
// [Trial.Marks] scores the trial, and [Report] adds up the scores. CONTRIBUTING.md has the rules and the commands.
//
// To add a building block, write a function that returns a [Change], and list it in blocks, or in reported if it
// comes from a user's report. To add a problem's code, list it in claims.
package verdict
