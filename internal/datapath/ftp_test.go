package datapath

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

const epsvReply = "229 Entering Extended Passive Mode (|||51210|)\r\n"

// TestFTPReplyShowsVIP: the server is 198.51.100.2. A reply keeps its length, at both hooks and each time it is sent.
func TestFTPReplyShowsVIP(t *testing.T) {
	const usual, list = "227 Entering Passive Mode (198,51,100,2,200,10).\r\n", "198,51,100,2,200,10"
	long := strings.Repeat("x", 128)
	r := newRig(t, spliceConnections)
	for i, row := range []struct{ name, vip, sent, want string }{
		{"shorter", "192.0.2.1", usual, "227 Entering Passive Mode    (192,0,2,1,200,10).\r\n"},
		{"shorter by one", "192.0.2.100", usual, "227 Entering Passive Mode  (192,0,2,100,200,10).\r\n"},
		{"as long", "203.0.113.99", usual, "227 Entering Passive Mode (203,0,113,99,200,10).\r\n"},
		{"longer", "198.51.100.200", usual, "227 Entering Passive Mo (198,51,100,200,200,10).\r\n"},
		{"no text", "192.0.2.9", "227 " + list + "\r\n", "227    192,0,2,9,200,10\r\n"},
		{"no room", "198.51.100.201", "227 =" + list + "\r\n", ""},
		{"digits in the text", "203.0.113.98", "227 v2, 3 (" + list + ")\n", "227 v2, 3 (203,0,113,98,200,10)\n"},
		{"at an odd offset", "203.0.113.97", "226 OK.\r\n227 (" + list + ")\r\n150", "226 OK.\r\n227 (203,0,113,97,200,10)\r\n150"},
		{"after a long line", "203.0.113.96", long + "\r\n227 (" + list + ")\r\n", long + "\r\n227 (203,0,113,96,200,10)\r\n"},
		{"inside a long line", "203.0.113.95", long + usual, ""},
		{"another code", "203.0.113.94", "257 (" + list + ")\r\n", ""},
		{"an address that the server is told to show", "203.0.113.93", "227 (203,0,113,7,200,10)\r\n", ""},
		{"no byte", "203.0.113.92", "227 (198,51,100,2,200,256)\r\n", ""},
		{"cut off", "203.0.113.91", "227 (" + list, ""},
		{"in the first line", "203.0.113.90", "227-OK (" + list + ")\r\n227 End\r\n", "227-OK (203,0,113,90,200,10)\r\n227 End\r\n"},
		{"in the last line", "203.0.113.89", "227-OK\r\n227 (" + list + ")\r\n", "227-OK\r\n227 (203,0,113,89,200,10)\r\n"},
		{"in two lines", "192.0.2.101", "227-(" + list + ")\n227 (" + list + ")\n", "227- (192,0,2,101,200,10)\n227  (192,0,2,101,200,10)\n"},
		{"in a line between", "198.51.100.20", "227-OK\n (" + list + ")\n227 End\n", "227-OK\n(198,51,100,20,200,10)\n227 End\n"},
		{"alone in a line between", "192.0.2.8", "227-\n" + list + "\n227 \n", "227-\n   192,0,2,8,200,10\n227 \n"},
		{"no room in a line between", "198.51.100.21", "227-\n" + list + "\n227 \n", ""},
		{"no text after the hyphen", "192.0.2.102", "227-" + list + "\r\n", "227- 192,0,2,102,200,10\r\n"},
		{"all text after the hyphen cut", "198.51.100.202", "227-OK(" + list + ")\r\n", "227-(198,51,100,202,200,10)\r\n"},
		{"after the reply's end", "203.0.113.88", "227-OK\r\n227 End\r\n (" + list + ")\r\n", ""},
		{"in the next packet", "203.0.113.87", " (" + list + ")\r\n227-OK\r\n", ""},
		{"in a line of another reply", "203.0.113.86", "211-OK\r\n (" + list + ")\r\n211 End\r\n", ""},
	} {
		r.subtest(t, row.name, func(t *testing.T) {
			f := families[0]
			want := row.want
			f.vip = netip.MustParseAddr(row.vip)
			f.client = netip.AddrFrom4([4]byte{203, 0, 113, byte(10 + i)})
			if want == "" {
				want = row.sent
			}

			s := r.openFTP(f, 0)
			for range 2 {
				if got := s.answer(row.sent); got != want {
					t.Errorf("got %q, want %q", got, want)
				}
			}

			_, frame := s.runTC(r.borrowed.programsAtTC(t).DroverTc, r.back, tcpSegment{flags: "FA", data: row.sent}.in(t, s.reply))
			if got, _ := readSegment(t, frame); got.data != want {
				t.Errorf("at TC, with a FIN: got %q, want %q", got.data, want)
			}
		})
	}
}

// TestFTPData: data goes between the control connection's client and server, however it is announced.
func TestFTPData(t *testing.T) {
	for name, flags := range map[string]lvs.ServiceFlags{"plain": 0, "persistent": lvs.Persistent} {
		t.Run(name, func(t *testing.T) {
			eachFTP(t, flags, func(_ *testing.T, s ftpSession) {
				s.answer(epsvReply)
				s.answer(epsvReply) // a retransmission
				s.passive(41000, dataPort)
				s.answer("227 Entering Passive Mode (198,51,100,2,200,11).\r\n")
				s.passive(41001, dataPort+1)
				s.command("TYPE I\r\nport 203,0,113,10,200,12\r\nLIST\r\n")
				s.active(ftpDataPort, dataPort+2)
				s.command(fmt.Sprintf("EPRT |2|%v|51213|\r\n", s.f.client))
				s.active(33333, dataPort+3)
				s.answer("227-Entering Passive Mode (198,51,100,2,200,14).\r\n")
				s.answer("227 Quota: 5000 files\r\n")
				s.passive(41002, dataPort+4)
				s.answer("227-Listening\r\n (198,51,100,2,200,15)\r\n227 End\r\n")
				s.passive(41003, dataPort+5)
				s.answer("229-Entering Extended Passive Mode (!!!51216!)\r\n229 Quota: 5000 files (2000)\r\n")
				s.passive(41004, dataPort+6)
				s.answer("229 ftpd 1.2.3 (|||51217|) v1.2.3\r\n")
				s.passive(41005, dataPort+7)
			})
		})
	}
}

// TestFTPPortUsedAgain: a session with another server announces the port of a closed connection.
func TestFTPPortUsedAgain(t *testing.T) {
	eachFTP(t, 0, func(t *testing.T, s ftpSession) {
		s.command("PORT 203,0,113,10,200,10\r\n")
		s.active(ftpDataPort, dataPort)
		s.toServer(s.toPort(dataPort, ftpDataPort), tcpSegment{flags: "R"}, ftpDataPort)

		must.NoError(t, s.table.EditDestination(s.service.ServiceKey, s.f.destination(ftpPort, lvs.Masquerade, 0)))
		s.f.server = s.f.server.Next()
		s.request = s.toPort(clientPort+1, ftpPort)
		s.toServer(s.request, tcpSegment{flags: "S"}, ftpPort)
		s.command("PORT 203,0,113,10,200,10\r\n")
		s.active(ftpDataPort, dataPort)
	})
}

// TestFTPPortAnnouncedTwice: two servers announce the same port to one client. The second announcement waits until the
// first has been used, or for a few seconds. The first server is being drained, and still gets a repeated SYN.
func TestFTPPortAnnouncedTwice(t *testing.T) {
	eachFTP(t, 0, func(t *testing.T, first ftpSession) {
		must.NoError(t, first.table.EditDestination(first.service.ServiceKey, first.f.destination(ftpPort, lvs.Masquerade, 0)))
		second := ftpSession{&talk{rig: first.rig, request: first.toPort(clientPort+1, ftpPort)}, first.f}
		second.f.server = first.f.server.Next()
		second.reply = second.fromPort(ftpPort, second.request.from)
		second.toServer(second.request, tcpSegment{flags: "S"}, ftpPort)
		second.toServer(second.request, tcpSegment{flags: "A"}, ftpPort)

		first.answer(epsvReply)
		second.noneGets("the second announcement", second.fromServer(tcpSegment{flags: "A", data: epsvReply}))
		first.passive(41000, dataPort)
		second.answer(epsvReply)
		second.passive(41001, dataPort)

		first.answer(epsvReply)
		first.turn(6000)
		second.answer(epsvReply)
		second.passive(41002, dataPort)
	})
}

// TestFTPOpensNothingElse: an announcement admits one connection, for a minute, between two
// addresses that it can't choose.
func TestFTPOpensNothingElse(t *testing.T) {
	eachFTP(t, 0, func(_ *testing.T, s ftpSession) {
		client := netip.AddrPortFrom(s.f.client, dataPort)
		other := netip.AddrPortFrom(s.f.client.Next(), dataPort)
		s.unexpected("before PORT", s.back, s.fromPort(ftpDataPort, client))
		s.command("PORT 203,0,113,11,200,10\r\n")
		s.command(fmt.Sprintf("EPRT |2|%v|51210|\r\n", other.Addr()))
		s.unexpected("to the address in PORT", s.back, s.fromPort(ftpDataPort, other))
		s.unexpected("from another server", s.back, s.fromPort(ftpDataPort, client).snat(netip.AddrPortFrom(s.f.server.Next(), ftpDataPort)))
		s.command("PORT 203,0,113,10,0,25\r\nEPRT |1|203.0.113.10|67561|\r\n")
		s.unexpected("to a privileged port", s.back, s.fromPort(ftpDataPort, withPort(client, 25)))
		s.unexpected("to a port that wrapped around", s.back, s.fromPort(ftpDataPort, withPort(client, 67561-65536)))

		s.command(epsvReply)
		s.unexpected("after a reply that the client wrote", s.front, s.toPort(41000, dataPort))
		s.answer("229 (|||22|)\r\n")
		s.unexpected("to the server's privileged port", s.front, s.toPort(41000, sshPort))
		s.answer(epsvReply)
		s.unexpected("from another client", s.front, s.toPort(41000, dataPort).snat(other))
		s.unexpected("to another port", s.front, s.toPort(41000, dataPort+1))
		s.passive(41000, dataPort)
		s.unexpected("a second time", s.front, s.toPort(41001, dataPort))
		s.answer(epsvReply)
		s.turn(61_000)
		s.unexpected("too late", s.front, s.toPort(41001, dataPort))
	})
}

// TestFTPTransferKeepsControl: the control connection is idle for longer than its timeout, and gets the last reply.
func TestFTPTransferKeepsControl(t *testing.T) {
	eachFTP(t, 0, func(_ *testing.T, s ftpSession) {
		s.answer(epsvReply)
		s.passive(41000, dataPort)

		for range 4 {
			s.turn(400_000)
			s.toServer(s.toPort(41000, dataPort), tcpSegment{flags: "A"}, dataPort)
			s.turn(1)
		}

		s.answer("226 Transfer complete.\r\n")
	})
}

// TestFTPAdopted: a peer goes on with the session and its transfer, although the server has another service on the VIP.
func TestFTPAdopted(t *testing.T) {
	r := newScene(t)
	r.subtest(t, "IPv4", func(t *testing.T) {
		s := r.openFTP(families[0], 0)
		m := r.mirror()
		s.answer(epsvReply)
		s.passive(41000, dataPort)
		s.answer(epsvReply)

		sent := m.changes(t, true)
		s.f.client = s.f.client.Next() // which the peer has not seen
		for i := range sent {
			sent[i].Client = netip.AddrPortFrom(s.f.client, sent[i].Client.Port())
		}

		if n, err := m.Adopt(sent); n != 2 || err != nil {
			t.Fatalf("adopted %d of %+v: %v", n, sent, err)
		}

		s.toServer(s.toPort(41000, dataPort), tcpSegment{flags: "A"}, dataPort)
		s.reply.to = netip.AddrPortFrom(s.f.client, clientPort)
		if got := s.answer("227 OK (198,51,100,2,200,11)\r\n"); got != "227 OK  (192,0,2,100,200,11)\r\n" {
			t.Errorf("the client gets %q", got)
		}

		s.passive(41001, dataPort+1)
	})
}

// TestFTPBehindSynProxy: the control connection is a splice, and the data connection is none.
func TestFTPBehindSynProxy(t *testing.T) {
	r := newRig(t, spliceConnections)
	r.subtest(t, "IPv4", func(t *testing.T) {
		f := families[0]
		c := &talk{rig: r, pool: splicePools[0], clones: listen(t, backName), request: f.request(lvs.TCP, ftpPort)}
		r.addFullNAT(lvs.Service{ServiceKey: f.service(lvs.TCP, ftpPort), Scheduler: "rr", Flags: lvs.SynProxy}, c.server())
		c.open()
		c.clientGets("227", c.fromServer(tcpSegment{flags: "A", ack: clientISN + 1, data: "227 OK (198,51,100,2,200,10)\r\n"}),
			tcpSegment{flags: "A", seq: c.cookie + 1, ack: clientISN + 1, data: "227 OK  (192,0,2,100,200,10)\r\n"})
		ftpSession{c, f}.passive(41000, dataPort)
	})
}
