package lists

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func move(c *command.Call) {
	if from, to, ok := endArgs(c); ok && !moveOne(c, from, to) {
		c.Null()
	}
}

func popAndPush(c *command.Call) {
	if !moveOne(c, object.Tail, object.Head) {
		c.Null()
	}
}

func waitAndMove(c *command.Call) {
	if from, to, ok := endArgs(c); ok {
		waitForOne(c, 5, from, to)
	}
}

func waitPopAndPush(c *command.Call) { waitForOne(c, 3, object.Tail, object.Head) }

// waitForOne moves an element, or blocks if there is none. timeout is the index of the timeout argument.
func waitForOne(c *command.Call, timeout int, from, to object.End) {
	ms, ok := c.Timeout(timeout)
	if ok && !moveOne(c, from, to) && !c.Wait(ms) {
		c.Null()
	}
}

func endArgs(c *command.Call) (from, to object.End, ok bool) {
	if from, ok = endArg(c, 3); ok {
		to, ok = endArg(c, 4)
	}
	return from, to, ok
}

// moveOne moves an element between two lists or within one list, and replies with it. It returns false, without a
// reply, if the source is empty.
func moveOne(c *command.Call, from, to object.End) bool {
	source, target := c.Args[1], c.Args[2]
	s, err := c.Space.EditList(source)
	if err != nil {
		c.Fail(err)
		return true
	}
	if s.Len() == 0 {
		return false
	}
	t, err := c.Space.EditList(target)
	if err != nil {
		c.Fail(err)
		return true
	}
	held := s.At(endIndex(s, from))
	element := c.Scratch(len(held))
	copy(element, held)
	if err = t.Push(to, element); err == nil && t.Len() == 1 { // push first, so that a failure loses nothing
		err = c.Space.Save(target)
	}
	if err != nil {
		c.Fail(err)
		return true
	}
	s.Delete(endIndex(s, from), 1)
	c.Notify(command.ClassList, pushed[to], target)
	notifyShorter(c, popped[from], source, s)
	c.Bulk(element)
	return true
}

// endIndex returns the index of the element at one end of a list.
func endIndex(l *object.List, end object.End) int {
	if end == object.Head {
		return 0
	}
	return l.Len() - 1
}
