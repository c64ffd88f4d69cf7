package lvs

import "time"

// The SCTP states, as enum sctp_state of the data path numbers them. None, established and closed
// are the same as for TCP.
const (
	SCTPNone             = StateNone
	SCTPEstablished      = StateEstablished
	SCTPCookieReplied    = State(2)
	SCTPInit1            = StateSynRecv
	SCTPClosed           = StateClose
	SCTPCookieWait       = State(7)
	SCTPCookie           = State(8)
	SCTPCookieEchoed     = State(9)
	SCTPInit             = StateSynAck
	SCTPCookieSent       = State(11)
	SCTPShutdownSent     = State(12)
	SCTPShutdownReceived = State(13)
	SCTPShutdownAckSent  = State(14)
	SCTPRejected         = State(15)
)

// SCTPStates lists the SCTP states in ip_vs's order. The sync protocol carries a state's index here.
var SCTPStates = [...]State{
	SCTPNone, SCTPInit1, SCTPInit, SCTPCookieSent, SCTPCookieReplied, SCTPCookieWait, SCTPCookie, SCTPCookieEchoed,
	SCTPEstablished, SCTPShutdownSent, SCTPShutdownReceived, SCTPShutdownAckSent, SCTPRejected, SCTPClosed,
}

var sctpStateNames = map[State]string{
	SCTPNone:             "NONE",
	SCTPInit1:            "INIT1",
	SCTPInit:             "INIT",
	SCTPCookieSent:       "C-SENT",
	SCTPCookieReplied:    "C-REPLIED",
	SCTPCookieWait:       "C-WAIT",
	SCTPCookie:           "COOKIE",
	SCTPCookieEchoed:     "C-ECHOED",
	SCTPEstablished:      "ESTABLISHED",
	SCTPShutdownSent:     "S-SENT",
	SCTPShutdownReceived: "S-RECEIVED",
	SCTPShutdownAckSent:  "S-ACK-SENT",
	SCTPRejected:         "REJECTED",
	SCTPClosed:           "CLOSED",
}

// SCTPTimeout returns the timeout of an SCTP state. Neither ip_vs nor Drover has a setting for it.
func SCTPTimeout(s State) time.Duration {
	switch s {
	case SCTPNone:
		return 2 * time.Second
	case SCTPInit1, SCTPRejected:
		return 4 * time.Second
	case SCTPEstablished:
		return 15 * time.Minute
	}

	return 61 * time.Second
}

// SCTPOpening reports whether an association in this state has yet to complete its handshake.
func SCTPOpening(s State) bool {
	switch s {
	case SCTPEstablished, SCTPShutdownSent, SCTPShutdownReceived, SCTPShutdownAckSent, SCTPRejected, SCTPClosed:
		return false
	}
	return true
}

// SCTPEnded reports whether an association in this state is over.
func SCTPEnded(s State) bool { return s == SCTPClosed || s == SCTPRejected }

// SCTPSynced reports whether connection sync sends an association in this state: one that has been established.
func SCTPSynced(s State) bool { return !SCTPOpening(s) && s != SCTPRejected }
