package admin

import "github.com/prometheus/client_golang/prometheus"

// flashDescs describe the flash metrics that panda adds to memcached_extstore_*.
type flashDescs struct{ debtBytes, debtPages *prometheus.Desc }

func newFlashDescs() flashDescs {
	return flashDescs{
		debtBytes: prometheus.NewDesc("panda_flash_compaction_debt_bytes", "Bytes of deleted values, padding and gaps in full flash pages. Compaction reclaims them.", nil, nil),
		debtPages: prometheus.NewDesc("panda_flash_compaction_debt_pages", "Flash pages that wait for compaction; 0 while enough pages are free.", nil, nil),
	}
}

func (d *flashDescs) describe(out chan<- *prometheus.Desc) {
	out <- d.debtBytes
	out <- d.debtPages
}

func (d *flashDescs) add(f *Flash, add adder) {
	add(d.debtBytes, gauge, float64(f.DebtBytes))
	add(d.debtPages, gauge, float64(f.DebtPages))
}
