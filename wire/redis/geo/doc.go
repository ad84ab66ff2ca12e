// Package geo implements Redis's geospatial commands. Locations are stored in a sorted set, where a
// member's score is its geohash.
//
// # Geohashes
//
// The ranges of latitude and longitude are each halved 26 times. The resulting bits are
// interleaved, with latitude in the lower position of each pair:
//
//	… lon lat lon lat      52 bits
//
// A coarser cell is therefore a range of scores. A search reads the cell that contains the center of the search area,
// and the eight neighboring cells. It visits them in the same order as Redis, because that determines the order of
// unsorted replies.
//
// wire/redis/testdata/geo.txt holds the replies of Redis that the tests expect.
package geo
