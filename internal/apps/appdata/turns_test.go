package appdata

import (
	"context"
	"testing"
	"testing/synctest"
)

func TestChangeInterruptsCopyButWaitsForSave(t *testing.T) {
	for kind, want := range map[workKind]error{background: errBusy, reading: nil} {
		synctest.Test(t, func(t *testing.T) {
			var all turns
			ctx, end, _ := all.take(t.Context(), kind)
			go all.take(t.Context(), changing)
			synctest.Wait()
			if got := context.Cause(ctx); got != want || all.isChanging() {
				t.Errorf("work of kind %d: cause %v, want %v; changing: %v", kind, got, want, all.isChanging())
			}
			end()
			synctest.Wait()
			if _, _, err := all.take(t.Context(), kind); err != errBusy {
				t.Errorf("take during a change = %v, want %v", err, errBusy)
			}
		})
	}
}
