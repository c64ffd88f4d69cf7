package sqlconn

import (
	"database/sql/driver"
	"errors"
	"slices"

	"github.com/go-sql-driver/mysql"
)

// The error numbers of MariaDB and MySQL.
const (
	CodeTooManyConnections = 1040
	CodeDatabaseDenied     = 1044
	CodeAccessDenied       = 1045
	CodeNoDatabase         = 1049
	CodeShutdown           = 1053
	CodeNoColumn           = 1054
	CodeCantDrop           = 1091
	CodeHostNotAllowed     = 1130
	CodeTableDenied        = 1142
	CodeNoTable            = 1146
	CodeUnknownVariable    = 1193
	CodeLockWait           = 1205
	CodeDeadlock           = 1213
	CodeUserLimit          = 1226
	CodeNeedsPrivilege     = 1227
	CodeBinlogGone         = 1236
	CodeOptionPrevents     = 1290
	CodeNoPasswordDenied   = 1698
	CodeConnectionKilled   = 1927
	CodeStatementTimeout   = 1969
	CodeQueryTimeout       = 3024
)

// IsError reports whether err is a server's error response with one of the codes.
func IsError(err error, codes ...uint16) bool {
	response, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && slices.Contains(codes, response.Number)
}

// IsServerError reports whether err is an error response from the server, as opposed to a failure of the connection.
func IsServerError(err error) bool {
	_, ok := errors.AsType[*mysql.MySQLError](err)
	return ok
}

// IsLost reports whether err means that the connection to the server is gone.
func IsLost(err error) bool {
	return errors.Is(err, driver.ErrBadConn) || errors.Is(err, mysql.ErrInvalidConn)
}

// IsMissingTable reports whether err means that a table or its database does not exist.
func IsMissingTable(err error) bool {
	return IsError(err, CodeNoTable, CodeNoDatabase)
}

// IsDenied reports whether err means that the server does not accept the user, its password or its host.
func IsDenied(err error) bool {
	return IsError(err, CodeAccessDenied, CodeHostNotAllowed, CodeNoPasswordDenied)
}
