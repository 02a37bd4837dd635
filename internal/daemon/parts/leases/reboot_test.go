package leases

import (
	"strings"
	"testing"
)

func TestDescribeRebootRisk(t *testing.T) {
	for _, tc := range []struct{ name, voters, absent, rebooting, want string }{
		{name: "one of two", voters: "a b", rebooting: "b", want: "Add a third voter"},
		{name: "the only voter", voters: "a", rebooting: "a", want: "core_identifiers"},
		{name: "one of three", voters: "a b c", rebooting: "b"},
		{name: "two of three", voters: "a b c", rebooting: "a b", want: "one host at a time"},
		{name: "one of three is down", voters: "a b c", absent: "c", rebooting: "b", want: "Bring c back"},
		{name: "one of five is down", voters: "a b c d e", absent: "e", rebooting: "b"},
		{name: "no voter", voters: "a b c", absent: "c", rebooting: "d"},
		{name: "the voter is down already", voters: "a b c", absent: "c", rebooting: "c"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := describeRebootRisk(strings.Fields(tc.voters), strings.Fields(tc.absent), strings.Fields(tc.rebooting))
			if !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}
