package sqlconn

import "errors"

// A replica with a full disk answers no request for its status, and keeps the session of a client that has given up. Not
// even KILL ends such a session. So a client that keeps asking uses up the server's connections.

// StatusHangs is the query that a new session runs before it asks for a status. Its column hangs is 1 if several such
// requests of the same user are stuck.
const StatusHangs = `SELECT COUNT(*) >= 3 hangs FROM information_schema.processlist
	WHERE time >= 3 AND user=SUBSTRING_INDEX(USER(), '@', 1)
	AND (info LIKE 'SHOW SLAVE STATUS%' OR info LIKE 'SHOW REPLICA STATUS%' OR info LIKE 'SHOW GLOBAL STATUS%')`

// ErrStatusHangs is the error for a server on which StatusHangs has returned 1.
var ErrStatusHangs = errors.New("no answer about its replication; is its disk full?")
