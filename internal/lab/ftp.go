package lab

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"time"
)

const (
	ftpPort = 21
	// ftpTimeout limits a whole session.
	ftpTimeout = time.Minute
)

// serveFTP speaks enough FTP (RFC 959, and EPSV of RFC 2428) for a client to log in and list a folder in passive mode.
// The listing is the server's name. It returns when the listener fails.
func serveFTP(listener net.Listener, name string) error {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go (&ftpSession{control: conn, name: name, deadline: time.Now().Add(ftpTimeout)}).run()
	}
}

type ftpSession struct {
	control  net.Conn
	data     *net.TCPListener // nil before EPSV or PASV
	name     string
	deadline time.Time
}

func (s *ftpSession) run() {
	defer s.control.Close()
	defer func() { s.data.Close() }()

	if s.control.SetDeadline(s.deadline) != nil {
		return
	}

	s.reply("220 " + s.name)

	for lines := bufio.NewScanner(s.control); lines.Scan(); {
		switch command, _, _ := strings.Cut(strings.ToUpper(lines.Text()), " "); command {
		case "USER":
			s.reply("230 Logged in")
		case "PWD":
			s.reply(`257 "/"`)
		case "TYPE":
			s.reply("200 OK")
		case "EPSV", "PASV":
			s.reply(s.passive(command))
		case "LIST", "NLST":
			s.reply(s.list())
		case "QUIT":
			s.reply("221 Goodbye")
			return
		default:
			s.reply("502 Not implemented")
		}
	}
}

func (s *ftpSession) reply(line string) { fmt.Fprintf(s.control, "%s\r\n", line) }

// passive opens the data port on the address of the control connection, and returns the reply.
func (s *ftpSession) passive(command string) string {
	s.data.Close()
	local := s.control.LocalAddr().(*net.TCPAddr).IP

	var err error
	s.data, err = net.ListenTCP("tcp", &net.TCPAddr{IP: local})
	if err != nil || s.data.SetDeadline(s.deadline) != nil {
		return "425 Can't open a data port"
	}

	port := s.data.Addr().(*net.TCPAddr).Port
	if command == "EPSV" {
		return fmt.Sprintf("229 Entering Extended Passive Mode (|||%d|)", port)
	}

	return fmt.Sprintf("227 Entering Passive Mode (%s,%d,%d)",
		strings.ReplaceAll(local.String(), ".", ","), port>>8, port&0xff)
}

// list sends the listing over the data connection, and returns the last reply.
func (s *ftpSession) list() string {
	conn, err := s.data.Accept() // fails if s.data is nil
	if err != nil {
		return "425 No data connection"
	}
	defer conn.Close()

	s.reply("150 Here is the listing")
	fmt.Fprintf(conn, "%s\r\n", s.name)
	return "226 Done"
}
