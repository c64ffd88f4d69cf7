package session

import (
	"fmt"
	"io"
	"testing"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

func TestWhatIsARefusal(t *testing.T) {
	number := func(n uint16) error { return &mysql.MySQLError{Number: n} }
	for err, want := range map[error]string{ // at the login, and in a query
		number(1129): "true false", number(1862): "true false", number(sqlconn.CodeNeedsPrivilege): "true true",
		mysql.ErrUnknownPlugin: "true false", mysql.ErrCleartextPassword: "true false", mysql.ErrOldPassword: "true false",
		number(sqlconn.CodeShutdown): "false false", io.EOF: "false false", LoginError{io.EOF}: "true true",
	} {
		if got := fmt.Sprint(IsRefusal(MarkRefusal(err)), IsRefusal(err)); got != want {
			t.Errorf("%v: got %s, want %s", err, got, want)
		}
	}
}
