package boot

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"time"
)

// watchPowerButton calls the callback `pressed` when the power button is pressed, physically or by a hypervisor.
func watchPowerButton(pressed func()) {
	const (
		eventSize  = 24 // struct input_event: time, type, code, value
		kindKey    = 1  // EV_KEY
		keyPower   = 116
		buttonWait = 10 * time.Second // button drivers are loaded last
	)
	watched := map[string]bool{}
	for range buttonWait / time.Second {
		files, _ := filepath.Glob("/dev/input/event*") // the pattern is valid
		for _, name := range files {
			if watched[name] {
				continue
			}
			watched[name] = true
			f, err := os.Open(name)
			if err != nil {
				continue
			}
			go func() {
				defer f.Close()
				b := make([]byte, eventSize)
				for {
					if _, err := f.Read(b); err != nil {
						return
					}
					if binary.NativeEndian.Uint16(b[16:]) == kindKey && binary.NativeEndian.Uint16(b[18:]) == keyPower && binary.NativeEndian.Uint32(b[20:]) == 1 {
						pressed()
					}
				}
			}()
		}
		time.Sleep(time.Second)
	}
}
