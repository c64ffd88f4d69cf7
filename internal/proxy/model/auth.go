package model

// BasicAuth asks for a name and a password (RFC 7617).
type BasicAuth struct {
	Realm string
	File  string // as htpasswd writes it
	Users []User // besides the users in File
}

// A User is a name with the hash of its password, in a form that htpasswd writes.
type User struct{ Name, Hash string }

// AuthRequest asks a server whether a request may pass. A status of 2xx admits it, and 401 and 403 go to the client.
type AuthRequest struct {
	// URI is a path of the same site. Its rules say which pool gets the question, and with which headers.
	// Templates can use the headers of the answer as {auth.NAME}.
	URI Template
}
