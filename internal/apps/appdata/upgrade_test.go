package appdata

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/lib/upgradegate"
)

func TestUpgradeWaitsForTheResponseOfAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Part
		request, respond := context.WithCancel(t.Context())
		end, _ := p.delayUpgrades(request, "shop", true)
		paused := make(chan error, 1)
		go func() {
			_, err := p.PauseForUpgrade(t.Context())
			paused <- err
		}()
		synctest.Wait()
		if _, err := p.MoveData(request, "blog", "n2", nil); err != upgradegate.ErrUpgrading {
			t.Errorf("a new move = %v, want %v", err, upgradegate.ErrUpgrading)
		}
		endReturn, err := p.delayUpgrades(request, "shop", true)
		if err != nil {
			t.Fatalf("the move back = %v", err)
		}
		endReturn()
		end()
		synctest.Wait()
		if len(paused) > 0 {
			t.Error("the upgrade has begun before the response")
		}
		respond()
		if err := <-paused; err != nil {
			t.Error(err)
		}
	})
}
