package system

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/textproto"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowFTPByNAT: a plain NAT service on port 21 carries every kind of data connection. vsftpd accepts data only from
// the control connection's client, and the client only from the VIP.
func TestSlowFTPByNAT(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.NAT})
	servers := []string{"rs1", "rs2", "rs3"}
	for _, rs := range servers {
		c.serveFTP(rs)
	}

	for f, ways := range map[lab.Family][]string{lab.V4: {"PASV", "EPSV", "PORT", "EPRT"}, lab.V6: {"EPSV", "EPRT"}} {
		for persistence, spread := range map[string]int{"": 3, " -p 300": 1} {
			service := "-t " + c.vip(f, 21)
			c.ipvsadm("-A " + service + " -s rr" + persistence)

			for _, rs := range servers {
				c.ipvsadm("-a " + service + " -r " + c.rip(rs, f, 21) + " -m")
			}

			seen := map[string]bool{}
			for range servers {
				err := c.Do(lab.Client, func() error { return fetchStrictly(c.vip(f, 21), ways, seen) })
				if err != nil {
					t.Fatalf("%s%s: %v\n%s", f, persistence, err, c.ipvsadm("-Lnc"))
				}
			}

			if len(seen) != spread {
				t.Errorf("%s%s: the servers were %v, want %d", f, persistence, seen, spread)
			}

			for _, way := range []string{"--disable-epsv --no-ftp-skip-pasv-ip", "--ftp-port -"} {
				if got := c.run(lab.Client, "curl -sS -m 60 "+way+" ftp://"+c.vip(f, 21)+"/large"); got != string(pattern(megabyte)) {
					t.Errorf("%s%s, curl %s: got %d bytes, and not the file", f, persistence, way, len(got))
				}
			}

			c.ipvsadm("-D " + service)
		}
	}

	// FULLNAT has no helper. Persistence carries EPSV, whose reply names no address.
	c.ipvsadm("-A -t " + c.vip(lab.V4, 21) + " -s rr -p 300")
	for _, rs := range servers {
		c.ipvsadm("-a -t " + c.vip(lab.V4, 21) + " -r " + c.rip(rs, lab.V4, 21) + " -b")
	}

	if err := c.Do(lab.Client, func() error { return fetchStrictly(c.vip(lab.V4, 21), []string{"EPSV"}, map[string]bool{}) }); err != nil {
		t.Errorf("FULLNAT: %v", err)
	}
}

// A strictFTP is a session that accepts no other address than the one it has connected to.
type strictFTP struct {
	*textproto.Conn
	local, remote netip.Addr
}

// fetchStrictly fetches two files in each way, in one session, and notes the servers' names in seen.
func fetchStrictly(address string, ways []string, seen map[string]bool) error {
	conn, err := net.DialTimeout("tcp", address, limit)
	if err != nil {
		return err
	}
	defer conn.Close()

	if err := conn.SetDeadline(time.Now().Add(limit)); err != nil {
		return err
	}

	s := strictFTP{textproto.NewConn(conn), endOf(conn.LocalAddr()).Addr(), endOf(conn.RemoteAddr()).Addr()}
	if _, _, err := s.ReadResponse(220); err != nil {
		return err
	}

	for _, command := range []string{"USER anonymous", "TYPE I"} {
		if _, err := s.ask(2, command); err != nil {
			return err
		}
	}

	for _, way := range ways {
		who, err := s.fetch(way, "who")
		if err != nil {
			return fmt.Errorf("%s: %w", way, err)
		}

		seen[who] = true
		if large, err := s.fetch(way, "large"); err != nil || large != string(pattern(megabyte)) {
			return fmt.Errorf("%s: got %d bytes, and not the file: %w", way, len(large), err)
		}
	}

	return nil
}

func endOf(a net.Addr) netip.AddrPort { return netip.MustParseAddrPort(a.String()) }

// ask sends a command, and returns the text of the reply, whose code must begin with want.
func (s strictFTP) ask(want int, command string) (string, error) {
	if err := s.PrintfLine("%s", command); err != nil {
		return "", err
	}
	_, text, err := s.ReadResponse(want)
	return text, err
}

func (s strictFTP) fetch(way, file string) (string, error) {
	open := s.active
	if strings.HasSuffix(way, "SV") {
		open = s.passive
	}

	data, err := open(way, "RETR "+file)
	if err != nil {
		return "", err
	}
	defer data.Close()

	if err := data.SetDeadline(time.Now().Add(limit)); err != nil {
		return "", err
	}

	content, err := io.ReadAll(data)
	if err == nil {
		_, _, err = s.ReadResponse(226)
	}

	return string(content), err
}

// passive returns the data connection of a command, after PASV or EPSV.
func (s strictFTP) passive(way, command string) (net.Conn, error) {
	text, err := s.ask(22, way)
	if err != nil {
		return nil, err
	}

	var high, port uint16
	_, list, _ := strings.Cut(text, "(")
	if way == "EPSV" {
		_, err = fmt.Sscanf(list, "|||%d|)", &port)
	} else {
		_, err = fmt.Sscanf(list, withCommas(s.remote)+",%d,%d)", &high, &port)
	}
	if err != nil {
		return nil, fmt.Errorf("the reply %q names no port of %v: %w", text, s.remote, err)
	}

	data, err := net.DialTimeout("tcp", netip.AddrPortFrom(s.remote, high<<8|port).String(), limit)
	if err != nil {
		return nil, err
	}

	if _, err := s.ask(150, command); err != nil {
		data.Close()
		return nil, err
	}

	return data, nil
}

// active returns the data connection of a command, after PORT or EPRT.
func (s strictFTP) active(way, command string) (net.Conn, error) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: s.local.AsSlice()})
	if err != nil {
		return nil, err
	}
	defer listener.Close()

	port := endOf(listener.Addr()).Port()
	announcement := fmt.Sprintf("PORT %s,%d,%d", withCommas(s.local), port>>8, port&0xff)
	if way == "EPRT" {
		announcement = fmt.Sprintf("EPRT |%d|%v|%d|", map[bool]int{true: 1, false: 2}[s.local.Is4()], s.local, port)
	}
	if _, err := s.ask(200, announcement); err != nil {
		return nil, err
	}
	if _, err := s.ask(150, command); err != nil { // vsftpd has connected by then
		return nil, err
	}

	data, err := listener.Accept()
	if err != nil {
		return nil, err
	}

	if from := endOf(data.RemoteAddr()); from != netip.AddrPortFrom(s.remote, 20) {
		data.Close()
		return nil, fmt.Errorf("the data comes from %v", from)
	}

	return data, nil
}

func withCommas(a netip.Addr) string { return strings.ReplaceAll(a.String(), ".", ",") }
