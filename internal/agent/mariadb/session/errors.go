package session

import (
	"context"
	"errors"
	"net"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// An UnsupportedError means that a database server answers, but Drover must leave it alone: its
// version is not supported, its flavor is not that of the local server, or a newer Drover manages
// it.
type UnsupportedError struct{ Err error }

func (e UnsupportedError) Error() string { return e.Err.Error() }

// A LoginError says that Drover has no login that the local server accepts.
type LoginError struct{ Err error }

func (e LoginError) Error() string { return e.Err.Error() }

func (e LoginError) Unwrap() error { return e.Err }

// IsLoginError reports whether err is a LoginError.
func IsLoginError(err error) bool {
	_, is := errors.AsType[LoginError](err)
	return is
}

// A refusedError is a running server's answer to a login: a wrong password, a locked account, too many connections.
type refusedError struct{ error }

func (e refusedError) Unwrap() error { return e.error }

// MarkRefusal marks the error of a login for IsRefusal, if it comes from a server that runs and is not shutting down.
func MarkRefusal(err error) error {
	shuttingDown := sqlconn.IsError(err, sqlconn.CodeShutdown, sqlconn.CodeConnectionKilled)
	rejected := sqlconn.IsServerError(err) && !shuttingDown

	wrongPlugin := errors.Is(err, mysql.ErrUnknownPlugin) ||
		errors.Is(err, mysql.ErrCleartextPassword) ||
		errors.Is(err, mysql.ErrOldPassword)

	if rejected || wrongPlugin {
		return refusedError{err}
	}
	return err
}

// IsRefusal reports whether err is about Drover's login or its privileges, and so says nothing
// about the server's health.
func IsRefusal(err error) bool {
	_, marked := errors.AsType[refusedError](err)
	notAllowed := sqlconn.IsError(err,
		sqlconn.CodeDatabaseDenied, sqlconn.CodeTableDenied, sqlconn.CodeUserLimit, sqlconn.CodeNeedsPrivilege)

	return marked || notAllowed || IsLoginError(err)
}

// Brief returns a short form of a connection error, for messages.
func Brief(err error) string {
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return "no answer"
	}

	if op, ok := errors.AsType[*net.OpError](err); ok {
		return strings.TrimPrefix(op.Err.Error(), "connect: ")
	}

	return err.Error()
}
