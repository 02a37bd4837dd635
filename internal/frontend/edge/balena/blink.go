package balena

import (
	"context"
	"time"
)

// The LED blinks for blinkTime, and is switched on or off every blinkHalf.
const (
	blinkTime = 15 * time.Second
	blinkHalf = 250 * time.Millisecond
)

// Blink implements device.Device. It starts no second blinking while one is in progress. A device without an
// LED is not an error.
func (d *Device) Blink() {
	if d.cfg.Identify != nil {
		d.cfg.Identify()
	}
	if len(d.options.BlinkCommand) == 0 && d.options.LEDPath == "" || !d.isBlinking.CompareAndSwap(false, true) {
		return
	}
	started := d.operations.Go(func(ctx context.Context) {
		defer d.isBlinking.Store(false)
		if len(d.options.BlinkCommand) > 0 {
			if err := d.system.Run(ctx, d.options.BlinkCommand); err != nil {
				d.log.Warn("the blink command has failed", "error", err)
			}
		}
		if d.options.LEDPath != "" {
			d.blinkLED(ctx)
		}
	})
	if !started {
		d.isBlinking.Store(false)
	}
}

// blinkLED switches the LED on and off for blinkTime, and then restores its previous state.
func (d *Device) blinkLED(ctx context.Context) {
	before := ""
	for i := range int(blinkTime / blinkHalf) {
		was, err := d.system.SetLED(d.options.LEDPath, []string{"1", "0"}[i%2])
		if err != nil {
			d.log.Warn("the blink command has failed", "error", err)
			return
		}
		if i == 0 {
			before = was
		}
		select {
		case <-time.After(blinkHalf):
			continue
		case <-ctx.Done():
		}
		break
	}
	if _, err := d.system.SetLED(d.options.LEDPath, before); err != nil {
		d.log.Warn("cannot restore the state of the LED", "error", err)
	}
}
