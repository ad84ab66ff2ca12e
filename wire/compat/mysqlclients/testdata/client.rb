# Creates and uses a MySQL schema with ActiveRecord (Rails) over a Unix socket, and prints the results.
require 'active_record'
require 'stringio'

def show(title, *things)
  puts "#{title}: #{things.map(&:inspect).join(' ')}"
end

def failing(title)
  yield
  show title, 'no error'
rescue ActiveRecord::ActiveRecordError => e
  show title, e.class.name, e.message
end

options = { adapter: 'mysql2', socket: ARGV[0], username: 'root', encoding: 'utf8' }
ActiveRecord::Base.establish_connection(options)
ActiveRecord::Base.connection.create_database('rails', charset: 'utf8', collation: 'utf8_unicode_ci')
ActiveRecord::Base.establish_connection(options.merge(database: 'rails'))
ActiveRecord::Migration.verbose = false
ActiveRecord::Base.default_timezone = :utc

class Author < ActiveRecord::Base
  has_many :books, dependent: :destroy
  validates :name, uniqueness: true
end

class Book < ActiveRecord::Base
  belongs_to :author, counter_cache: true
end

class First < ActiveRecord::Migration[6.1]
  def change
    create_table :authors, options: 'ENGINE=InnoDB' do |t|
      t.string :name, null: false, limit: 100
      t.integer :books_count, default: 0, null: false
      t.decimal :rate, precision: 8, scale: 2
      t.boolean :active, default: true
      t.timestamps precision: nil
    end
    add_index :authors, :name, unique: true
    create_table :books, options: 'ENGINE=InnoDB' do |t|
      t.references :author, foreign_key: true
      t.string :title, default: 'none', limit: 80
      t.text :body
      t.binary :cover
      t.date :printed
      t.float :weight
      t.bigint :isbn
    end
    add_column :books, :pages, :integer, after: :title
    rename_column :books, :weight, :mass
    change_column :books, :pages, :bigint, null: true, comment: 'of paper'
    add_index :books, %i[title printed]
  end
end

First.migrate(:up)
[Author, Book].each(&:reset_column_information)
ann = Author.create!(name: 'Ann Ö', rate: 12.5, created_at: Time.utc(2001, 2, 3), updated_at: Time.utc(2001, 2, 3))
3.times { |i| ann.books.create!(title: "t#{i}", pages: 100 * i, printed: Date.new(2001, 2, 3 + i), cover: "\x00\xFF".b, mass: 0.5, isbn: 2**40) }
bob = Author.create!(name: "Bob's", created_at: Time.utc(2001, 2, 3), updated_at: Time.utc(2001, 2, 3))
show 'authors', Author.order(:id).map(&:attributes)
show 'books', Book.order(:id).map(&:attributes)
show 'joined', Author.left_joins(:books).group(:name).order(:name).pluck('authors.name', 'COUNT(books.id)', 'SUM(books.pages)')
show 'included', Author.includes(:books).where('books.pages > 50').references(:books).order(:id, 'books.id').map { |a| [a.name, a.books.map(&:title)] }
show 'sums', Book.sum(:pages), Book.average(:pages), Book.maximum(:printed), Book.group(:author_id).count, Book.distinct.count(:author_id)
show 'found', Author.find_by(name: 'ANN ö')&.id, Book.where(pages: 50..150).exists?, Book.where.not(title: %w[t0 t1]).pluck(:title)
show 'changed', Book.where(author: ann).order(:id).limit(2).update_all('pages = pages + 1'), ann.reload.books_count
failing('duplicate') { Author.new(name: "Bob's").save!(validate: false) }
failing('no parent') { Book.insert_all!([{ author_id: 999, title: 'x' }]) }
failing('no column') { Author.where('nosuch = 1').to_a }
failing('null') { Author.insert_all!([{ name: nil, created_at: Time.utc(2001), updated_at: Time.utc(2001) }]) }
Author.transaction do
  ann.lock!
  ann.update!(rate: 1)
  Author.transaction(requires_new: true) do
    bob.destroy!
    raise ActiveRecord::Rollback
  end
end
show 'kept', Author.count, Author.find(ann.id).rate
show 'upsert', Author.upsert_all([{ id: ann.id, name: 'Anna', created_at: Time.utc(2002), updated_at: Time.utc(2002) }]) && Author.find(ann.id).name
ann.reload.destroy!
show 'left', Author.pluck(:name), Book.count
text = StringIO.new
ActiveRecord::SchemaDumper.dump(ActiveRecord::Base.connection, text)
puts text.string
show 'tables', ActiveRecord::Base.connection.tables, ActiveRecord::Base.connection.foreign_keys('books'), ActiveRecord::Base.connection.indexes('books').map { |i| [i.name, i.columns, i.unique] }
show 'explain', ActiveRecord::Base.connection.select_all('SHOW CREATE TABLE books').to_a
ActiveRecord::Base.connection.drop_database('rails')
