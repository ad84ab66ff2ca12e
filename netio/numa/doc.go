// Package numa reads a machine's topology, and decides where to place the server's event loops, memory and connections.
//
//	Read ─ Topology ─ Decide ─ Plan ─ PinLoop, PlaceMemory, and netio's choice of a loop
//
// The appliance makes the Plan once, before the store exists. netio uses the Plan to pin each loop and to
// place connections, and the store passes its arena to PlaceMemory.
//
// # Decisions
//
//  1. With one NUMA node there is nothing to place.
//  2. By default, placement is used only if panda has the machine to itself: it may use every
//     processor without a quota, has a loop for every core, and has inherited no memory policy.
//     Several small instances would otherwise all choose the same node.
//  3. Loops are spread over the nodes in proportion to each node's number of processors. A loop is pinned to a node,
//     not to one processor, so the scheduler can move the loop off a processor that is busy with a SQL statement or an
//     interrupt.
//  4. Every loop reads every key, so the arena is interleaved over the nodes that have loops. Nodes
//     without processors, such as a GPU's memory, get no part of the arena.
//  5. If placement is forced and the loops and the memory fit into one node, all of them are placed on that node. The
//     memory policy is "preferred" rather than "bind", so if that node fills up, the kernel uses another node instead
//     of killing the process.
//
// Decide depends only on its arguments. The tests give it machines with up to 320 processors.
// The processor numbering follows published lscpu listings, but the /sys trees are synthetic.
// TestInQEMU, in the long tier, makes the real calls on two emulated nodes.
//
// Systems other than Linux report no nodes.
package numa
