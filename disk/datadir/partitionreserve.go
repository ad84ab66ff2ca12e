package datadir

import "github.com/pandabeardb/panda/disk/dio"

// Dropping or emptying partitions is the usual way out of a full disk, but it first writes ddlLogFile, and perhaps a new .frm
// and .par file. A directory with partitioned tables holds the space for these in a file. Earlier releases take it for a
// temporary file, and remove it.
const (
	partitionReserveFile  = "panda-partition-reserve" + tempSuffix
	partitionReserveBytes = 256 << 10 // the .frm file of most tables is smaller than 64 KiB
)

// usePartitionReserve frees the reserved space if the disk is nearly full. The caller is about to remove rows, with
// runLoggedPartitionDDL.
func (d *Dir) usePartitionReserve() {
	if free, _, err := d.disk.Space(); err == nil && free < partitionReserveBytes && d.checkWritable() == nil {
		d.disk.Remove(partitionReserveFile) // it may have been used already
	}
}

// renewPartitionReserve creates or enlarges the file. It leaves half of the free space, because the statement has yet to be
// logged. The directory works without the file.
func (d *Dir) renewPartitionReserve() {
	free, _, err := d.disk.Space()
	if err != nil || free < 2*smallFileBytes {
		return
	}
	if f, err := d.disk.Open(partitionReserveFile, dio.Create); err == nil {
		f.Allocate(0, min(partitionReserveBytes, free/2))
		f.Close()
	}
}
