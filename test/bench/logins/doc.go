// Package logins measures health checks and packets while a console is flooded with logins.
package logins
