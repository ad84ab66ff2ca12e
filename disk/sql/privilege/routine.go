package privilege

import (
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
)

// CheckExecute checks that a routine may be called. A nil context may call any routine.
func CheckExecute(by *accounts.SecurityContext, r *programs.Routine) error {
	if by == nil {
		return nil
	}
	return by.RequireRoutine(accounts.Execute, r.Schema, r.Name, r.Function)
}

// Definer returns the account that a routine runs as, and the check that this account must pass. The account is
// empty for SQL SECURITY INVOKER.
func Definer(r *programs.Routine) (definer string, may func(*accounts.SecurityContext) error) {
	may = func(by *accounts.SecurityContext) error { return CheckExecute(by, r) }
	if r.Options.Security == "INVOKER" {
		return "", may
	}
	return r.Definer, may
}

// CanSeeRoutine reports whether a routine is visible, and whether its body is visible too.
func CanSeeRoutine(by *accounts.SecurityContext, r *programs.Routine) (visible, whole bool) {
	if by == nil || by.RequireTable(accounts.Select, "mysql", "proc") == nil || r.Definer == by.Account() || by.Has(accounts.ShowRoutine) {
		return true, true
	}
	return by.OnRoutine(r.Schema, r.Name, r.Function)&(accounts.Execute|accounts.AlterRoutine|accounts.CreateRoutine) != 0, false
}

// CheckTrigger checks that a trigger's definer has TRIGGER on the table, and may read and set the columns that the
// trigger uses.
func CheckTrigger(by *accounts.SecurityContext, of *planner.Source, trigger *programs.Program, isOutput func(programs.Argument) bool) error {
	if err := by.RequireTable(accounts.Trigger, of.Schema, of.Name); err != nil {
		return err
	}
	return trigger.EachTriggerColumn(isOutput, func(name string, set bool) error {
		need := accounts.Select
		if set {
			need = accounts.Update
		}
		if by.OnColumn(of.Schema, of.Name, name)&need == 0 {
			return by.DeniedColumn(need.String(), of.Name, name)
		}
		return nil
	})
}
