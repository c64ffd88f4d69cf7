package datapath

import (
	"path"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowAtTC runs the packet tests again, with rigs whose packets come in by TC. Add a new one
// here, unless it is about XDP alone, or only about the tables.
func TestSlowAtTC(t *testing.T) {
	tier.Slow(t)

	for _, test := range []func(*testing.T){
		TestTimeExceeded, TestNoServer, TestQuoteOfShortPacket, TestTooBig, TestReplyTooBig, TestMTUFollowsTheRoute,
		TestAnswerRate,
		TestForwardToServer, TestReplyToClient, TestReplyOfDirectRoute, TestUDPChecksum, TestChecksumCorners,
		TestReplyOfNewest,
		TestFragments, TestFragmentOfAnother, TestFragmentOfExpired, TestFragmentWithoutHops,
		TestFragmentFlood, TestLaterFragmentAlone, TestFragmentTooLarge,
		TestFullNAT, TestFullNATFragments, TestFullNATAnswers, TestFullNATErrors, TestFullNATWithoutChecksum,
		TestFullNATOnClientsNetwork, TestNAT64Errors, TestErrorAboutFragment,
		TestOptionsByRouteAndNAT, TestOptionsByFullNAT, TestOptionsInTunnels, TestOptionsInFragments,
		TestOptionsAreGuarded, TestOptionsRefused, TestOptionsAnswered, TestOptionsInErrors, TestOptionsInNAT64Errors,
		TestOptionsWithSynProxy, TestFragmentsThatNeedNotWait,
		TestServerGone,
		TestRepliesWithoutNeighbour, TestSilentNeighbour, TestReplyFollowsRules, TestTunnelFollowsRules,
		TestJumboForwarded, TestJumboAnswered,
		TestLease,
		TestThresholds,
		TestMutatedFrames, TestQuickAsFull, TestQuickWholeConnection, TestQuickFlood, TestQuickFloodAsFull,
		TestForwardingSwitchedOff, TestServerIdleForWeeks, TestHeaderBehindThePacket,
		TestPassesUntouched, TestTCPWithoutConnection, TestFrameForAnother,
		TestPersistence, TestOtherPorts, TestOnePacket,
		TestErrorFromOutsideByRoute, TestErrorFromOutsideByMasq, TestErrorFromInside, TestErrorThatPasses,
		TestReset, TestResetHalfOpen, TestResetUDP,
		TestSCTPForwarded, TestSCTPFragments, TestSCTPStates, TestSCTPErrorRelayed,
		TestStandby,
		TestLeaving,
		TestSynProxy, TestSynProxyWithoutTimestamps, TestSynProxyPlainServer, TestSynProxyBadCookies, TestSynProxyLosses,
		TestSynProxyRefused, TestSynProxyBypassed, TestSynProxyPortReused, TestSynProxyErrors, TestSynProxyAdopted,
		TestSynProxyMalformedOptions,
		TestProxyHeader, TestProxyHeaderLost, TestProxyHeaderIsOurs, TestProxyHeaderPortReused, TestProxyHeaderRefused,
		TestTunnelSumsSurplus,
		TestUnansweredSYN, TestRefusalIsHeld, TestTunnelRefusalIsHeld, TestRepeatedSYNLeaves, TestSynProxyLeavesServer,
		TestSynProxyRefusedLater,
		TestTunnelErrorReachesClient, TestTunnelPathMTU, TestTunnelPathTooNarrow, TestTunnelErrorTooLarge,
		TestTunnelErrorThatPasses, TestTunnelAnswers, TestTunnelEdited, TestTunnelJumbo,
		TestTunnelWithoutEntry, TestTunnelSource,
		TestTunnelsAsRecorded,
		TestStates,
	} {
		name := runtime.FuncForPC(reflect.ValueOf(test).Pointer()).Name()
		t.Run(strings.TrimPrefix(path.Ext(name), ".Test"), test)
	}
}
