package lua

func (s *State) openTable() {
	s.SetField(s.globals, "table", s.NewLibrary([]Export{
		{"concat", tableConcat}, {"foreach", tableForEach}, {"foreachi", tableForEachItem}, {"getn", tableLength}, {"maxn", tableMaxKey},
		{"insert", tableInsert}, {"remove", tableRemove}, {"setn", tableSetLength}, {"sort", tableSort},
	}).Value())
}

func tableConcat(s *State) int {
	var separator []byte
	if s.Arg(2) != Nil {
		separator = s.CheckBytes(2)
	}
	t := s.CheckTable(1)
	first, last := s.OptInt(3, 1), s.OptInt(4, t.Len())
	text := s.Buffer()
	for i := first; i <= last; i++ {
		v := t.GetInt(i)
		if !v.IsText() {
			s.Errorf("invalid value (%s) at index %d in table for 'concat'", v.Type(), i)
		}
		if text = s.AppendText(text, v); i < last {
			s.CheckLength(len(text) + len(separator))
			text = append(text, separator...)
		}
		s.spend(1)
	}
	return s.Return(s.Finish(text))
}

func tableForEach(s *State) int {
	t, visit := s.CheckTable(1), s.CheckFunction(2)
	for key, value := range t.All {
		if result := s.call1(visit, key, value); result != Nil {
			return s.Return(result)
		}
	}
	return 0
}

func tableForEachItem(s *State) int {
	t, visit := s.CheckTable(1), s.CheckFunction(2)
	for i := range t.Len() {
		if result := s.call1(visit, Int(i+1), t.GetInt(i+1)); result != Nil {
			return s.Return(result)
		}
	}
	return 0
}

func tableLength(s *State) int { return s.Return(Int(s.CheckTable(1).Len())) }

func tableSetLength(s *State) int {
	s.CheckTable(1)
	s.Errorf("'setn' is obsolete")
	return 0
}

func tableMaxKey(s *State) int {
	t, highest := s.CheckTable(1), 0.0
	for key := range t.All {
		if key.Float() > highest {
			highest = key.Float()
		}
	}
	s.spend((len(t.array) + len(t.nodes)) / 8)
	return s.Return(number(highest))
}

func tableInsert(s *State) int {
	t := s.CheckTable(1)
	end := t.Len() + 1
	position := end
	switch s.ArgCount() {
	case 2:
	case 3:
		position = s.CheckInt(2)
		if position >= 1 && position < end && end <= len(t.array) && !t.readOnly {
			s.spend(copy(t.array[position:end], t.array[position-1:]) / bytesPerStep)
			break
		}
		for i := end; i > position; i-- {
			s.SetInt(t, i, t.GetInt(i-1))
			s.spend(1)
		}
	default:
		s.Errorf("wrong number of arguments to 'insert'")
	}
	s.SetInt(t, position, s.Arg(s.ArgCount()))
	return 0
}

func tableRemove(s *State) int {
	t := s.CheckTable(1)
	end := t.Len()
	position := s.OptInt(2, end)
	if position < 1 || position > end {
		return 0
	}
	removed := t.GetInt(position)
	if end <= len(t.array) && !t.readOnly {
		s.spend(copy(t.array[position-1:], t.array[position:end]) / bytesPerStep)
	} else {
		for i := position; i < end; i++ {
			s.SetInt(t, i, t.GetInt(i+1))
			s.spend(1)
		}
	}
	s.SetInt(t, end, Nil)
	return s.Return(removed)
}

func tableSort(s *State) int {
	t := s.CheckTable(1)
	if s.Arg(2) != Nil {
		s.CheckFunction(2)
	}
	s.SetArgCount(2)
	sorter{s, t, s.Arg(2)}.sort(1, t.Len())
	return 0
}

// sorter is quicksort with the median of three as the pivot. The sort is not stable, and this choice of pivots and
// swaps leaves equal elements in the same order as Lua 5.1 does.
type sorter struct {
	s       *State
	t       *Table
	compare Value
}

func (q sorter) less(a, b Value) bool {
	if q.compare != Nil {
		return q.s.call1(q.compare, a, b).IsTrue()
	}
	q.s.spend(1)
	return q.s.less(a, b)
}

func (q sorter) swap(i, j int) {
	a, b := q.t.GetInt(i), q.t.GetInt(j)
	q.s.SetInt(q.t, i, b)
	q.s.SetInt(q.t, j, a)
}

// The method `order` swaps two elements if the second is less than the first, and reports whether it did.
func (q sorter) order(i, j int) bool {
	if !q.less(q.t.GetInt(j), q.t.GetInt(i)) {
		return false
	}
	q.swap(i, j)
	return true
}

func (q sorter) sort(low, high int) {
	for low < high {
		if q.order(low, high); high-low == 1 {
			return
		}
		middle := (low + high) / 2
		if q.less(q.t.GetInt(middle), q.t.GetInt(low)) {
			q.swap(middle, low) // in a table with holes, the order of the two assignments determines the table's length
		} else {
			q.order(middle, high)
		}
		if high-low == 2 {
			return
		}
		// Recurse into the smaller part, so that the depth is logarithmic.
		if split := q.partition(low, middle, high); split-low < high-split {
			q.sort(low, split-1)
			low = split + 1
		} else {
			q.sort(split+1, high)
			high = split - 1
		}
	}
}

// partition moves the element at the index `middle` to its final position, and returns that position.
func (q sorter) partition(low, middle, high int) int {
	pivot := q.t.GetInt(middle)
	q.s.Push(pivot) // the comparison may remove the pivot from the table
	q.swap(middle, high-1)
	i, j := low, high-1
	for {
		for i++; q.less(q.t.GetInt(i), pivot); i++ {
			if i > high {
				q.s.Errorf("invalid order function for sorting")
			}
		}
		for j--; q.less(pivot, q.t.GetInt(j)); j-- {
			if j < low {
				q.s.Errorf("invalid order function for sorting")
			}
		}
		if j < i {
			break
		}
		q.swap(i, j)
	}
	q.s.Pop()
	q.swap(high-1, i)
	return i
}
