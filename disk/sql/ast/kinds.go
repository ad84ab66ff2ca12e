package ast

import "slices"

// Each method below returns its statement's row in the table of properties.

func (*LoadData) properties() *Properties         { return kindLoadData }
func (*Do) properties() *Properties               { return kindDo }
func (*CallProcedure) properties() *Properties    { return kindCall }
func (*Explain) properties() *Properties          { return kindExplain }
func (*CreateSchema) properties() *Properties     { return kindCreateSchema }
func (*DropSchema) properties() *Properties       { return kindDropSchema }
func (*RenameTable) properties() *Properties      { return kindRenameTable }
func (*Truncate) properties() *Properties         { return kindTruncate }
func (*DropView) properties() *Properties         { return kindDropView }
func (*Tablespace) properties() *Properties       { return kindTablespace }
func (*LoadableFunction) properties() *Properties { return kindLoadableFunction }
func (*CreateTrigger) properties() *Properties    { return kindCreateTrigger }
func (*DropTrigger) properties() *Properties      { return kindDropTrigger }
func (*DropEvent) properties() *Properties        { return kindDropEvent }
func (*Use) properties() *Properties              { return kindUse }
func (*LockTables) properties() *Properties       { return kindLockTables }
func (*UnlockTables) properties() *Properties     { return kindUnlockTables }
func (*Describe) properties() *Properties         { return kindDescribe }
func (*Purge) properties() *Properties            { return kindPurge }
func (*Kill) properties() *Properties             { return kindKill }
func (*Help) properties() *Properties             { return kindHelp }
func (*Prepare) properties() *Properties          { return kindPrepare }
func (*Execute) properties() *Properties          { return kindExecute }
func (*Deallocate) properties() *Properties       { return kindDeallocate }
func (*Comment) properties() *Properties          { return kindComment }
func (*CreateUser) properties() *Properties       { return kindCreateUser }
func (*DropUser) properties() *Properties         { return kindDropUser }
func (*RenameUser) properties() *Properties       { return kindRenameUser }
func (*Binlog) properties() *Properties           { return kindBinlog }
func (*Block) properties() *Properties            { return kindCompound }
func (*Declare) properties() *Properties          { return kindCompound }
func (*DeclareCondition) properties() *Properties { return kindCompound }
func (*DeclareCursor) properties() *Properties    { return kindCompound }
func (*DeclareHandler) properties() *Properties   { return kindCompound }
func (*If) properties() *Properties               { return kindCompound }
func (*CaseStatement) properties() *Properties    { return kindCompound }
func (*Loop) properties() *Properties             { return kindCompound }
func (*Leave) properties() *Properties            { return kindCompound }
func (*Iterate) properties() *Properties          { return kindCompound }
func (*Return) properties() *Properties           { return kindCompound }
func (*OpenCursor) properties() *Properties       { return kindCompound }
func (*CloseCursor) properties() *Properties      { return kindCompound }
func (*Fetch) properties() *Properties            { return kindCompound }

func either(condition bool, yes, no *Properties) *Properties {
	if condition {
		return yes
	}
	return no
}

func (q *Delete) properties() *Properties {
	return either(q.MultiTable, kindDeleteMulti, kindDelete)
}

func (q *AlterSchema) properties() *Properties {
	return either(q.UpgradeName, kindUpgradeSchema, kindAlterSchema)
}

func (q *CreateTable) properties() *Properties {
	return either(q.Temporary, kindCreateTemporary, kindCreateTable)
}

func (q *DropTable) properties() *Properties {
	return either(q.Temporary, kindDropTemporary, kindDropTable)
}

func (q *CreateView) properties() *Properties {
	return either(q.Alter, kindAlterView, kindCreateView)
}

func (q *CreateRoutine) properties() *Properties {
	return either(q.Function, kindCreateFunction, kindCreateProcedure)
}

func (q *AlterRoutine) properties() *Properties {
	return either(q.Function, kindAlterFunction, kindAlterProcedure)
}

func (q *DropRoutine) properties() *Properties {
	return either(q.Function, kindDropFunction, kindDropProcedure)
}

func (q *CreateEvent) properties() *Properties {
	return either(q.Alter, kindAlterEvent, kindCreateEvent)
}

func (q *Signal) properties() *Properties {
	return either(q.Resignal, kindResignal, kindSignal)
}

func (q *Begin) properties() *Properties {
	return either(q.Snapshot, kindBeginSnapshot, kindBegin)
}

func (q *Savepoint) properties() *Properties {
	return either(q.Release, kindReleaseSavepoint, kindSavepoint)
}

func (q *Plugin) properties() *Properties {
	return either(q.Remove, kindUninstallPlugin, kindInstallPlugin)
}

func (q *SelectStatement) properties() *Properties {
	selects := q.Query.Selects
	if selects[len(selects)-1].Into != nil {
		return either(selects[0].From != nil, kindSelectFromInto, kindSelectInto)
	}
	return either(selects[0].From != nil, kindSelectFrom, kindSelect)
}

func (q *Insert) properties() *Properties {
	if q.Replace {
		return either(q.Query != nil, kindReplaceSelect, kindReplace)
	}
	return either(q.Query != nil, kindInsertSelect, kindInsert)
}

func (q *Update) properties() *Properties {
	_, single := q.From.(*TableName)
	return either(single, kindUpdate, kindUpdateMulti)
}

func (q *Handler) properties() *Properties {
	return either(q.Open, kindHandlerOpen, either(q.Close, kindHandlerClose, kindHandlerRead))
}

func (q *AlterTable) properties() *Properties {
	if q.Index {
		return either(q.Specs[0].Kind == DropKey, kindDropIndex, kindCreateIndex)
	}
	return kindAlterTable
}

func (q *EndTransaction) properties() *Properties {
	return either(q.To != "", kindRollbackToSavepoint, either(q.Rollback, kindRollback, kindCommit))
}

func (q *SetStatement) properties() *Properties {
	for i := range q.Items {
		if q.Items[i].Kind == AssignPassword {
			return kindSetPassword
		}
	}
	return kindSet
}

// RevokesEverything reports whether the statement is REVOKE ALL PRIVILEGES, GRANT OPTION, which applies to all levels.
func (q *Grant) RevokesEverything() bool {
	return q.Revoke && q.All && q.Name == "" && !q.AllObjects && q.Proxy == nil
}

func (q *Grant) properties() *Properties {
	switch {
	case q.RevokesEverything():
		return kindRevokeAll
	case q.Name != "":
		return either(q.Revoke, kindRevokeOnObject, kindGrantOnObject)
	}
	return either(q.Revoke, kindRevoke, kindGrant)
}

func (q *Server) properties() *Properties {
	return [...]*Properties{VerbCreate: kindCreateServer, VerbAlter: kindAlterServer, VerbDrop: kindDropServer}[q.Action]
}

func (q *Replication) properties() *Properties {
	return [...]*Properties{ChangeMaster: kindChangeMaster, StartSlave: kindStartSlave, StopSlave: kindStopSlave}[q.Action]
}

func (q *XA) properties() *Properties {
	return [...]*Properties{XAStart: kindXAStart, XAEnd: kindXAEnd, XAPrepare: kindXAPrepare, XACommit: kindXACommit,
		XARollback: kindXARollback, XARecover: kindXARecover}[q.Action]
}

func (q *Admin) properties() *Properties {
	return [...]*Properties{AdminAnalyze: kindAnalyze, AdminCheck: kindCheck, AdminChecksum: kindChecksum, AdminOptimize: kindOptimize,
		AdminRepair: kindRepair, AdminCacheIndex: kindCacheIndex, AdminLoadIndex: kindLoadIndex}[q.Action]
}

func (q *Flush) properties() *Properties {
	if slices.Contains(q.What, FlushMaster) || slices.Contains(q.What, FlushSlave) {
		return kindFlushReplication
	}
	return either(len(q.Tables) > 0, kindFlushNamedTables, kindFlush)
}

func (q *Reset) properties() *Properties {
	replication := slices.ContainsFunc(q.What, func(what ResetOption) bool { return what != ResetQueryCache })
	return either(replication, kindResetReplication, kindResetQueryCache)
}

func (q *Show) properties() *Properties {
	switch q.What {
	case ShowWarnings, ShowErrors:
		return kindShowWarnings
	case ShowProfile, ShowProfiles:
		return kindShowProfiles
	case ShowColumns, ShowKeys, ShowTables, ShowTableStatus, ShowTriggers:
		return kindShowTables
	case ShowOpenTables:
		return kindShowOpenTables
	case ShowProcesslist, ShowMasterStatus, ShowBinlogEvents, ShowSlaveStatus, ShowSlaveHosts:
		return kindShowThreads
	}
	return kindShow
}
