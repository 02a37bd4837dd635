package enroll

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
)

func TestJoinRequestHasFlagForRelease07(t *testing.T) {
	one := founder(t)
	received := make(chan StoredApps, 1)
	one.SetAppCheck(func(_ context.Context, host Newcomer) ([]string, error) {
		received <- host.Apps
		return nil, nil
	})
	two := newcomer("two", listen(t))
	two.Apps.Names = []string{"shop"}
	_, err := Join(t.Context(), one.singleUseToken(), two)
	mustSucceed(t, err)
	got, err := json.Marshal(<-received)
	if want := `{"names":["shop"],"can_send_versions":true}`; err != nil || string(got) != want {
		t.Errorf("got %s and the error %v, want %s", got, err, want)
	}
}

func TestOlderHostCannotJoin(t *testing.T) {
	one := founder(t)
	token := one.singleUseToken()
	two := newcomer("two", listen(t))
	request, _, err := two.certificateRequest()
	mustSucceed(t, err)
	j := joinRequest{Newcomer: two, Token: token.Secret, Request: string(request)}
	if _, err := postJoin(t.Context(), token, j); err == nil || !strings.Contains(err.Error(), "upgrade it") {
		t.Fatalf("release 0.2 gets the error %v", err)
	}
	j.Apps.CanSendVersions = true
	if _, err := postJoin(t.Context(), token, j); err != nil || len(one.Shared().Nodes) != 2 {
		t.Errorf("release 0.7 gets the error %v, and the members are %v", err, one.Shared().Nodes)
	}
}
